// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/hosts.h"

#include "skerry/sql/postgres/libpq.h"
#include "skerry/sql/postgres/text_format.h"

namespace skerry::sql::internal::postgres {
namespace {

constexpr std::uint16_t kDefaultPort = 5432;

std::vector<std::string> split_at_commas(std::string_view list) {
  std::vector<std::string> items(1);
  for (const char c : list) {
    if (c == ',') {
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

}  // namespace

Result<std::vector<Host>> parse_hosts(const std::string& url) {
  if (Result<> loaded = load_libpq(); !loaded) return fail(std::move(loaded));
  const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> parsed(
      libpq().PQconninfoParse(url.c_str(), nullptr), libpq().PQconninfoFree);
  if (!parsed) return fail(malformed_url());
  Keywords keywords{{"fallback_application_name", "skerry"}};
  for (const PQconninfoOption* option = parsed.get(); option->keyword != nullptr; ++option) {
    if (option->val != nullptr) keywords[option->keyword] = option->val;
  }
  keywords["client_encoding"] = "UTF8";

  auto names = split_at_commas(keywords["host"]);
  auto addresses = split_at_commas(keywords["hostaddr"]);
  auto ports = split_at_commas(keywords["port"]);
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
