// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/hosts.h"

#include <openssl/x509.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <memory>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/url.h"
#include "skerry/net/internal/system_trust.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/libpq.h"

namespace skerry::sql::internal::postgres {
namespace {

constexpr std::uint16_t kDefaultPort = 5432;
constexpr const char* kDebianCaFile = "/etc/ssl/certs/ca-certificates.crt";

using ParsedUrl = std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)>;

ParsedUrl parse_url(const std::string& url) {
  return {libpq().PQconninfoParse(url.c_str(), nullptr), libpq().PQconninfoFree};
}

std::vector<std::string> split_at(char separator, std::string_view list) {
  std::vector<std::string> items(1);
  for (const char c : list) {
    if (c == separator) {
      items.emplace_back();
    } else {
      items.back() += c;
    }
  }
  return items;
}

Error malformed_url() {
  return Error::invalid_argument(
      "malformed PostgreSQL URL; expected postgres://USER:PASSWORD@HOST:PORT/DATABASE?NAME=VALUE with libpq's "
      "parameter names and with special characters percent-encoded");
}

// libpq's own message may quote the password. So may the name of a parameter, if it precedes an "@" or follows a
// password, because the password may have an unencoded "?" or "&".
Error why_malformed(std::string_view query) {
  if (query.contains('@')) return malformed_url();
  for (const std::string& parameter : split_at('&', query)) {
    const std::string name = parameter.substr(0, parameter.find('='));
    if (is_password_parameter(name) || name == parameter) break;
    if (parse_url("postgres://?" + parameter)) continue;
    return Error::invalid_argument(
        "the PostgreSQL URL has the parameter \"{}\", which libpq does not know or whose value is malformed; remove "
        "it, or percent-encode its value",
        name);
  }
  return malformed_url();
}

// Empty if the system has only a folder of certificates.
std::string system_ca_file() {
  if (const char* named = ::secure_getenv(X509_get_default_cert_file_env())) return named;
  std::error_code error;
  if (std::filesystem::exists(X509_get_default_cert_file(), error)) return X509_get_default_cert_file();
  return std::filesystem::exists(kDebianCaFile, error) ? kDebianCaFile : net::internal::fallback_ca_file();
}

// Before version 16, libpq takes sslrootcert=system for the name of a missing file, and goes on without TLS.
Result<> apply_system_roots(Keywords& keywords) {
  const auto given = keywords.find("sslrootcert");
  const char* roots = given != keywords.end() ? given->second.c_str() : ::secure_getenv("PGSSLROOTCERT");
  if (roots == nullptr || std::string_view(roots) != "system") return {};
  if (keywords.try_emplace("sslmode", "verify-full").first->second != "verify-full") {
    return fail(Error::invalid_argument(
        "sslrootcert=system needs sslmode=verify-full, because anybody can get a certificate from those authorities"));
  }
  if (std::string file = system_ca_file(); !file.empty()) keywords["sslrootcert"] = std::move(file);
  return {};
}

}  // namespace

Result<std::vector<Host>> parse_hosts(const std::string& url) {
  if (Result<> loaded = load_libpq(); !loaded) return fail(std::move(loaded));
  // With an unencoded "@" or "/" in the password, part of it would be looked up as a host or sent as a database name.
  const Url parts(url);
  if (parts.path.contains('@')) return fail(malformed_url());
  const ParsedUrl parsed = parse_url(url);
  if (!parsed) return fail(why_malformed(parts.query));
  Keywords keywords{{"fallback_application_name", "skerry"}};
  for (const PQconninfoOption* option = parsed.get(); option->keyword != nullptr; ++option) {
    if (option->val != nullptr) keywords[option->keyword] = option->val;
  }
  keywords["client_encoding"] = "UTF8";
  if (Result<> applied = apply_system_roots(keywords); !applied) return fail(std::move(applied));

  auto names = split_at(',', keywords["host"]);
  auto addresses = split_at(',', keywords["hostaddr"]);
  auto ports = split_at(',', keywords["port"]);
  const std::size_t count = std::max(names.size(), addresses.size());
  for (auto* list : {&names, &addresses, &ports}) {
    if (list->size() == 1) list->resize(count, std::string(list->front()));
    if (list->size() != count) return fail(malformed_url());
  }
  std::vector<Host> hosts;
  for (std::size_t i = 0; i < count; ++i) {
    const auto port = ports[i].empty() ? kDefaultPort : parse_number<std::uint16_t>(ports[i]);
    const bool local = names[i].empty() || names[i].starts_with('/') || names[i].starts_with('@');
    // An unencoded "@" or "/" in the password moves part of it into the host or port.
    if (!port || (!local && names[i].contains('@'))) return fail(malformed_url());
    keywords["host"] = names[i];
    keywords["hostaddr"] = addresses[i];
    keywords["port"] = ports[i];
    hosts.push_back({names[i].empty() ? addresses[i] : names[i], *port, !local && addresses[i].empty(), keywords});
  }
  return hosts;
}

}  // namespace skerry::sql::internal::postgres
