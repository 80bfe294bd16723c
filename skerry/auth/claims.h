// SPDX-License-Identifier: Apache-2.0
//
// Turns the JSON claims of a token, an introspection response or a user profile into an Identity.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/auth/identity.h"
#include "skerry/base/result.h"

namespace skerry::auth {

/// The maximum length of a claim's dotted name. Claims with longer names are skipped.
inline constexpr std::size_t kMaxClaimNameBytes = 256;

/// The claims that an identity's fields come from.
struct ClaimNames {
  /// If a token has no `sub`, its `client_id` is used.
  std::string subject = "sub";
  /// An array or a space-separated string. If a token has no `scope`, its `scp` is used.
  std::string scopes = "scope";
  std::string roles = "roles";
  friend bool operator==(const ClaimNames&, const ClaimNames&) = default;
};

/// Returns nullopt unless `json` is an object. A member named "a.b" is skipped if it stands beside an object "a".
/// Entries whose names start with "[]" record which values belong to one element of an array; keep them for Policy.
std::optional<Claims> parse_claims(std::string_view json);

/// Fails with UNAUTHENTICATED unless there is exactly one subject.
Result<Identity> make_identity(Claims claims, const ClaimNames& names = {});

/// Reads a claim such as `exp`. Returns nullopt if it is missing or not a number.
std::optional<std::chrono::sys_seconds> time_claim(const Identity& identity, std::string_view name);

/// Whether `value` is one of the claim's values.
bool has_claim(const Identity& identity, std::string_view name, std::string_view value);

}  // namespace skerry::auth
