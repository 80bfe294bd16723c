// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/url.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>
#include <tuple>

#include "skerry/base/internal/text.h"

namespace skerry {
namespace {

constexpr int kGeneratedUrls = 5000;

std::string parts_of_url(const Url& url) {
  return fmt::format("{}|{}|{}|{}|{}|{}", url.scheme, url.user, url.password, url.hosts, url.path, url.query);
}

class GeneratedUrl : public ::testing::Test {
 protected:
  std::string one_of(const std::vector<std::string>& choices) { return choices[random_() % choices.size()]; }

  // Its words have a "Z", which nothing else in a URL has.
  std::string password_with(const std::vector<std::string>& specials) {
    std::string password = one_of({"", "", "12", one_of(specials)});
    for (auto words = 1 + (random_() % 4); words > 0; --words) password += "Zq" + one_of(specials);
    return password + one_of({"", "Z"});
  }

  std::string encoded_password() { return password_with({"%40", "%3A", "%2F", "%3F", "%23", "%25", "%20", "%26"}); }
  std::string hosts() { return one_of({"db", "db:5432", "[::1]", "[::1]:9", "a:9092,b:9092", "a,[fe80::1]:2,c"}); }
  std::string scheme() {
    return one_of({"postgres", "postgresql", "mysql", "amqps", "redis+sentinel", "SASL_SSL", "https", "rest:https"});
  }

  std::mt19937_64 random_{static_cast<unsigned>(::testing::UnitTest::GetInstance()->random_seed())};
};

TEST(Url, each_part_ends_at_its_first_separator) {
  EXPECT_EQ(parts_of_url(Url("a+b://u:p:#@s@h,[::1]:2/x/%2F?k=c://d?e")), "a+b|u|p:#@s|h,[::1]:2|x/%2F|k=c://d?e");
  EXPECT_EQ(parts_of_url(Url("a://h?file=/x@y")), "a|||h||file=/x@y");
  EXPECT_EQ(parts_of_url(Url("u:p@host:80/x")), "|u|p|host:80|x|");
}

TEST(Url, the_scheme_decides_how_the_login_is_read) {
  EXPECT_EQ(parts_of_url(Url("postgres://u:a?b@@socket/shop")), "postgres|u|a?b|@socket|shop|");
  EXPECT_EQ(parts_of_url(Url("rediss://word@cache")), "rediss||word|cache||");
  EXPECT_EQ(parts_of_url(Url("amqp://word@rabbit")), "amqp|word||rabbit||");
  EXPECT_EQ(parts_of_url(Url::unencoded("rest:http://u:a/b@c?d@h/x")), "rest:http|u|a/b@c?d|h|x|");
}

TEST(Url, redaction_keeps_what_is_no_password) {
  for (const auto& [url, shown] : std::vector<std::pair<std::string, std::string>>{
           {"postgres://u:a/b@db/shop?sslpassword=c&d&port=1", "postgres://u:***@db/shop?sslpassword=***&port=1"},
           {"host=db password = 'a b=c' port=1", "host=db password =*** port=1"},
           {"jdbc:sqlserver://db;Password=a b;user=u", "jdbc:sqlserver://db;Password=***;user=u"},
           {"redis://word@cache", "redis://***@cache"},
           {"mysql://u:@db:1?password=&password_file=f", "mysql://u:@db:1?password=&password_file=f"}})
    EXPECT_EQ(Url(url).redacted(), shown);
}

TEST_F(GeneratedUrl, with_an_encoded_password_has_the_parts_that_it_was_made_of) {
  for (int i = 0; i < kGeneratedUrls; ++i) {
    const std::string start = scheme();
    const std::string user = one_of({"", "ada", "ada%40corp"});
    const std::string password = encoded_password();
    const std::string servers = hosts();
    const std::string path = one_of({"", "shop", "a/b"});
    const std::string query = one_of({"", "ssl=1", "ca=/a:b&x=1"});
    const std::string location = fmt::format("{}/{}?{}", servers, path, query);
    const std::string text = fmt::format("{}://{}:{}@{}", start, user, password, location);
    ASSERT_EQ(parts_of_url(Url(text)), fmt::format("{}|{}|{}|{}|{}|{}", start, user, password, servers, path, query));
    ASSERT_EQ(Url(text).redacted(), fmt::format("{}://{}:***@{}", start, user, location));
  }
}

TEST_F(GeneratedUrl, shows_no_part_of_a_password_in_the_login_or_the_query) {
  for (int i = 0; i < kGeneratedUrls; ++i) {
    const std::string password = password_with({"@", ":", "/", "?", "#", "%", " ", "&", "=", ",", "]", "%40"});
    const std::string word = password_with({"@", "/", "?", "#", "%", " ", "="});
    const std::string start = one_of({fmt::format("{}://{}:{}@", scheme(), one_of({"", "ada", "ada@corp"}), password),
                                      fmt::format("{}://ada:{}@", scheme(), password_with({"://", "@"})),
                                      "ada:" + password + "@", "redis://" + word + "@", scheme() + "://"});
    const std::string name = one_of({"password", "sslpassword", "sentinel_password", "PASS_WORD", "p%61ssword"});
    const std::string value = one_of({password_with({"@", ":", "/", "?", "#", "%", " ", "&"}), word});
    const std::string query = one_of(
        {"", "?user=ada@corp", fmt::format("?{}={}", name, value), fmt::format("?ssl=1&{}={}&port=1", name, value)});
    const std::string text = fmt::format("{}{}{}{}", start, hosts(), one_of({"", "/", "/shop", "/a@b"}), query);
    ASSERT_FALSE(Url(text).redacted().contains('Z')) << text << " became " << Url(text).redacted();
  }
}

TEST_F(GeneratedUrl, shows_no_part_of_a_password_among_keywords) {
  for (int i = 0; i < kGeneratedUrls; ++i) {
    const std::string quoted = "'" + password_with({" ", "=", "\\'", "\\\\", "\"", "@", "://", "&"}) + "'";
    const std::string bare = password_with({"\\ ", "=", "@", ":", "/", "?", "#", "%", "&", ";"});
    const std::string text =
        fmt::format("{}password{}{}{}", one_of({"", "host=a,b ", "host=::1\tssl"}), one_of({"=", " = "}),
                    one_of({quoted, bare, password_with({" "})}), one_of({"", " dbname=shop"}));
    ASSERT_FALSE(Url(text).redacted().contains('Z')) << text << " became " << Url(text).redacted();
  }
}

// The rules of version 0.3.0, by which its users' URLs must still be divided.
TEST_F(GeneratedUrl, of_any_characters_is_divided_as_the_clients_do) {
  for (int i = 0; i < kGeneratedUrls; ++i) {
    const std::string start = scheme();
    std::string written;
    for (auto size = random_() % 12; size > 0; --size) written += one_of({"a", "1", "@", ":", "/", "?", "#", ",", "="});
    std::string_view rest = written;
    std::optional<std::string_view> login;
    const bool is_libpq = start.starts_with("postgres");
    if (is_libpq && rest.find('@') < rest.find('/')) login = take_until(rest, '@');
    std::string_view path = take_until(rest, '?');
    std::string_view servers = take_until(path, '/');
    if (const std::size_t at = servers.rfind('@'); !is_libpq && at != std::string_view::npos) {
      login = servers.substr(0, at);
      servers.remove_prefix(at + 1);
    }
    const std::string text = fmt::format("{}://{}", start, written);
    const Url url(text);
    ASSERT_EQ(std::tuple(url.login, url.hosts, url.path, url.query), std::tuple(login, servers, path, rest)) << text;
    ASSERT_EQ(url.authority, login ? fmt::format("{}@{}", *login, servers) : std::string(servers)) << text;
  }
}

}  // namespace
}  // namespace skerry
