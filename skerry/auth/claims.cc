// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/claims.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "skerry/auth/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::auth {
namespace {

/// In the year 2223, which the system clock can still represent.
constexpr double kLatestSeconds = 8e9;

void flatten(const boost::json::value& value, const std::string& name, Claims& claims) {
  if (name.size() > kMaxClaimNameBytes || value.is_null()) return;
  if (const auto* object = value.if_object()) {
    for (const auto& member : *object) flatten(member.value(), name + '.' + std::string(member.key()), claims);
  } else if (const auto* array = value.if_array()) {
    for (const auto& element : *array) flatten(element, name, claims);
  } else if (const auto* text = value.if_string()) {
    claims[name].emplace_back(text->data(), text->size());
  } else {
    claims[name].push_back(value.is_double() ? fmt::format("{}", value.get_double()) : json_text(value));
  }
}

const std::vector<std::string>& values_of(const Claims& claims, std::string_view name) {
  static const std::vector<std::string> kNoValues;
  const auto found = claims.find(name);
  return found == claims.end() ? kNoValues : found->second;
}

}  // namespace

std::optional<Claims> parse_claims(std::string_view json) {
  const Result<boost::json::value> document = parse_json_value(json);
  if (!document || !document->is_object()) return std::nullopt;
  Claims claims;
  for (const auto& member : document->get_object()) flatten(member.value(), std::string(member.key()), claims);
  return claims;
}

Result<Identity> make_identity(Claims claims, const ClaimNames& names) {
  const std::string subject_claim = names.subject == "sub" && !claims.contains("sub") ? "client_id" : names.subject;
  const std::string scope_claim = names.scopes == "scope" && !claims.contains("scope") ? "scp" : names.scopes;
  const std::vector<std::string>& subjects = values_of(claims, subject_claim);
  if (subjects.size() != 1 || subjects.front().empty()) {
    return fail(Error::unauthenticated("the token has no subject in the claim \"{}\"", names.subject));
  }
  Identity identity{.subject = subjects.front(), .roles = values_of(claims, names.roles)};
  for (const std::string& list : values_of(claims, scope_claim)) {
    for (std::string& scope : internal::split_words(list)) identity.scopes.push_back(std::move(scope));
  }
  identity.claims = std::move(claims);
  return identity;
}

std::optional<std::chrono::sys_seconds> time_claim(const Identity& identity, std::string_view name) {
  const std::string_view text = identity.claim(name);
  if (text.empty()) return std::nullopt;
  double seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(seconds)) return std::nullopt;
  return std::chrono::sys_seconds(
      std::chrono::seconds(static_cast<std::int64_t>(std::clamp(seconds, 0.0, kLatestSeconds))));
}

bool has_claim(const Identity& identity, std::string_view name, std::string_view value) {
  return internal::is_listed(values_of(identity.claims, name), value);
}

}  // namespace skerry::auth
