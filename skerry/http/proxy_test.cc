// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/proxy.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace skerry::http {
namespace {

TEST(Proxy, parses_url_with_optional_credentials) {
  const Result<Proxy> plain = Proxy::parse("http://proxy:3128/");
  ASSERT_TRUE(plain);
  EXPECT_EQ(plain->address, (net::HostPort{"proxy", 3128}));
  EXPECT_EQ(plain->authorization, "");
  const Result<Proxy> secret = Proxy::parse("user:p%40ss@[::1]:3128");
  ASSERT_TRUE(secret);
  EXPECT_EQ(secret->address, (net::HostPort{"::1", 3128}));
  EXPECT_EQ(secret->authorization, "Basic dXNlcjpwQHNz");
}

TEST(Proxy, rejects_invalid_url_without_leaking_password) {
  for (const std::string url : {"", "https://a:secret@proxy", "socks5://a:secret@proxy:1080", "http://a:secret@", "a b",
                                "http://a:secret%zz@proxy"}) {
    const Result<Proxy> proxy = Proxy::parse(url);
    ASSERT_FALSE(proxy) << url;
    EXPECT_EQ(proxy.error().message().find("secret"), std::string::npos) << proxy.error().message();
  }
}

TEST(Proxy, excluded_servers_bypass_proxy) {
  const ProxyOptions options{.http = Proxy{{"proxy", 1}},
                             .direct = {"example.org", ".internal", "10.0.0.0/9", "host:81", "::1", "fd00::/8"}};
  const auto is_direct = [&](std::string_view authority) {
    return options.choose(false, *Authority::parse(authority)) == nullptr;
  };
  for (const std::string_view direct : {"example.org", "www.example.org:8080", "a.internal", "internal", "10.127.1.2",
                                        "host:81", "[::1]:80", "[fd12::3]"}) {
    EXPECT_TRUE(is_direct(direct)) << direct;
  }
  for (const std::string_view proxied :
       {"badexample.org", "example.org.net", "10.128.0.1", "host", "host:82", "[fe80::1]"}) {
    EXPECT_FALSE(is_direct(proxied)) << proxied;
  }
  EXPECT_EQ(options.choose(true, {.host = "host"}), nullptr) << "there is no proxy for https";
  EXPECT_EQ((ProxyOptions{.http = Proxy{{"proxy", 1}}, .direct = {"*"}}.choose(false, {.host = "a"})), nullptr);
}

/// Sets a variable for the length of a test. No other thread runs.
class Variable {
 public:
  Variable(const char* name, const char* value) : name_(name) {
    ::setenv(name, value, 1);  // NOLINT(concurrency-mt-unsafe)
  }
  ~Variable() { ::unsetenv(name_); }  // NOLINT(concurrency-mt-unsafe)
  Variable(const Variable&) = delete;
  Variable& operator=(const Variable&) = delete;

 private:
  const char* name_;
};

TEST(Proxy, reads_environment_like_curl) {
  const Variable forged("HTTP_PROXY", "http://evil:1");
  const Variable https("HTTPS_PROXY", "http://proxy:3128");
  const Variable none("no_proxy", "example.org, .internal");
  const Result<ProxyOptions> options = proxies_from_environment();
  ASSERT_TRUE(options);
  EXPECT_FALSE(options->http) << "whoever calls a CGI program can set that";
  EXPECT_EQ(options->https->address, (net::HostPort{"proxy", 3128}));
  EXPECT_NE(options->choose(true, {.host = "other.org"}), nullptr);
  for (const std::string host : {"localhost", "127.0.0.1", "::1", "www.example.org", "a.internal"}) {
    EXPECT_EQ(options->choose(true, {.host = host}), nullptr) << host;
  }
  const Variable all("all_proxy", "socks5://proxy");
  EXPECT_FALSE(proxies_from_environment());
}

}  // namespace
}  // namespace skerry::http
