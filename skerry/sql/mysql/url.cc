// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/url.h"

#include <algorithm>
#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::sql::internal::mysql {
namespace {

constexpr auto kUrlParameters = std::to_array<std::string_view>(
    {"user", "password", "socket", "sslmode", "sslca", "sslcert", "sslkey", "sslservername", "databaseprefix",
     "createdatabase", "timezone", "collation", "sqlmode", "zerodates"});

Error invalid_url(std::string_view problem) { return Error::invalid_argument("malformed MySQL URL; {}", problem); }
Error malformed_url() {
  return invalid_url(
      "expected mysql://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE with special characters percent-encoded");
}

std::string decoded(std::string_view text) { return http::percent_decode(text).value_or(""); }

// Clients differ: ssl-mode, ssl_mode, sslMode.
std::string plain_word(std::string_view text) {
  std::string word = lower_case(text);
  std::erase_if(word, [](char c) { return c == '-' || c == '_'; });
  return word;
}

Result<> read_parameters(std::string_view query, Keywords& keywords) {
  for (bool follows_password = false; !query.empty();) {
    std::string_view value = take_until(query, '&');
    const std::string_view written = take_until(value, '=');
    const std::string name = plain_word(written);
    if (std::ranges::count(kUrlParameters, name) == 0) {
      if (follows_password) return fail(malformed_url());
      return fail(
          invalid_url(fmt::format("remove the parameter \"{}\"; Skerry knows ssl-mode, ssl-ca, ssl-cert, ssl-key, "
                                  "ssl-server-name, socket, user, password, database-prefix, create-database, "
                                  "time-zone, collation, sql-mode and zero-dates",
                                  written)));
    }
    keywords[name] = decoded(value);
    follows_password = follows_password || name == "password";
  }
  return {};
}

Result<> choose_tls_mode(Keywords& keywords) {
  const bool verifies = keywords.contains("sslca") || keywords.contains("sslservername");
  const char* implied = verifies ? "verifyidentity" : keywords.contains("sslcert") ? "required" : "preferred";
  std::string& mode = keywords.try_emplace("sslmode", implied).first->second;
  mode = plain_word(mode);
  if (mode == "verifyidentity") return {};
  if (mode != "disabled" && mode != "preferred" && mode != "required")
    return fail(
        invalid_url("ssl-mode must be disabled, preferred, required or verify_identity; if the certificate has another "
                    "name than the host, add ssl-server-name"));
  if (verifies) return fail(invalid_url("ssl-ca and ssl-server-name need ssl-mode=verify_identity"));
  return {};
}

Result<> choose_database(std::string_view path, const std::string& schema, Keywords& keywords) {
  if (!path.empty() && keywords.contains("databaseprefix"))
    return fail(invalid_url("remove either the database or database-prefix"));
  keywords["dbname"] = path.empty() && !schema.empty() ? keywords["databaseprefix"] + schema : decoded(path);
  const std::string& creates = keywords.try_emplace("createdatabase", path.empty() ? "true" : "false").first->second;
  if (creates != "true" && creates != "false") return fail(invalid_url("create-database must be true or false"));
  return {};
}

}  // namespace

Result<std::vector<Host>> parse_url(std::string_view url, const std::string& schema) {
  Url parts(url);
  // With an unencoded "/" or "?" in the password, part of it would be looked up as a host.
  if ((parts.scheme != "mysql" && parts.scheme != "mariadb") || parts.path.contains('@') || parts.query.contains('@') ||
      !http::percent_decode(url) || decoded(url).contains('\0'))
    return fail(malformed_url());
  Keywords keywords;
  keywords["user"] = decoded(parts.user);
  keywords["password"] = decoded(parts.password);
  Result<> read = read_parameters(parts.query, keywords);
  if (read) read = choose_tls_mode(keywords);
  if (read) read = choose_database(parts.path, schema, keywords);
  if (!read) return fail(std::move(read));
  if (keywords.contains("socket")) return std::vector<Host>{{keywords["socket"], 0, false, keywords}};
  std::vector<Host> hosts;
  do {
    std::string name(take_until(parts.hosts, ','));
    if (!name.contains(':') || name.ends_with(']')) name += ":3306";
    const auto address = net::HostPort::parse(name);
    if (!address || address->host.empty() || address->is_unix() || name.contains('(')) return fail(malformed_url());
    hosts.push_back({address->host, address->port, true, keywords});
  } while (!parts.hosts.empty());
  return hosts;
}

}  // namespace skerry::sql::internal::mysql
