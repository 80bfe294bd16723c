// SPDX-License-Identifier: Apache-2.0
//
// bcrypt password hashes, interchangeable with etcd's. Both functions deliberately take tens of milliseconds of CPU
// time, so call them through blocking().
//
//   std::string hash = co_await blocking([&] { return hash_password(password, options.bcrypt_cost); });
#pragma once

#include <cstddef>
#include <string>

#include "skerry/base/result.h"

namespace skerry::auth::internal {

/// The bounds for the cost. Each step doubles the work.
inline constexpr int kMinBcryptCost = 4;
inline constexpr int kMaxBcryptCost = 31;
/// bcrypt's input limit.
inline constexpr std::size_t kMaxPasswordBytes = 72;

/// Hashes with a new salt. Returns INVALID_ARGUMENT if the password is too long for bcrypt or contains a NUL.
Result<std::string> hash_password(const std::string& password, int cost);

/// Returns true if the password matches the hash. False for an invalid hash.
bool is_password_of(const std::string& hash, const std::string& password);

}  // namespace skerry::auth::internal
