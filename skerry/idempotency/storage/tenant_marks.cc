// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/storage/tenant_marks.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <set>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/guarded_request.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::idempotency {
namespace {

constexpr std::size_t kMarkBytes = 16;

bool names_tenant(std::string_view field) {
  static constexpr std::array<std::string_view, 10> kNouns{"tenant",  "org",       "organization", "organisation",
                                                           "account", "workspace", "team",         "project",
                                                           "company", "customer"};
  std::string name = lower_case(field);
  std::erase_if(name, [](char c) { return c < 'a' || c > 'z'; });
  if (name == "tid") return true;
  for (const std::string_view suffix : {"uuid", "id", "name", "slug", "code"}) {
    if (name.ends_with(suffix)) name.resize(name.size() - suffix.size());
  }
  return std::ranges::any_of(kNouns, [&name](std::string_view noun) { return name.ends_with(noun); });
}

std::string mark_of(std::string_view text) { return hex_encode(auth::internal::sha256(text).substr(0, kMarkBytes)); }

}  // namespace

TenantMarks TenantMarks::of(const http::Request& request) {
  std::set<std::string> fields;
  for (const auto [name, value] : request.headers) {
    if (names_tenant(name)) fields.insert(fmt::format("header {} {}", name, mark_of(value)));
  }
  for (const auth::IdentityPtr& identity : auth::internal::GuardedRequest::admitted(request)) {
    for (const auto& [name, values] : identity->claims) {
      if (!names_tenant(name)) continue;
      for (const std::string& value : values) fields.insert(fmt::format("claim {} {}", name, mark_of(value)));
    }
  }
  std::string_view hosts = request.headers.get("x-forwarded-host").value_or(request.authority);
  const Result<http::Authority> server = http::Authority::parse(trim(take_until(hosts, ',')));
  const bool is_named = server && !net::Address::from_ip(server->host, 0);
  return {.host = is_named ? mark_of(lower_case(server->host)) : "",
          .fields = mark_of(fmt::format("{}", fmt::join(fields, "\n")))};
}

std::optional<TenantMarks> TenantMarks::in_attempt(std::string_view id) {
  take_until(id, '/');
  const std::string_view host = take_until(id, '/');
  if (id.empty()) return std::nullopt;
  return TenantMarks{.host = std::string(host), .fields = std::string(id)};
}

}  // namespace skerry::idempotency
