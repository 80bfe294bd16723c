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

namespace skerry::platform::etcd {

/// etcd's bounds for the cost. Each step doubles the work.
inline constexpr int kMinBcryptCost = 4;
inline constexpr int kMaxBcryptCost = 31;
/// What bcrypt takes.
inline constexpr std::size_t kMaxPasswordBytes = 72;

/// A hash with a new salt. INVALID_ARGUMENT for a password that is longer than bcrypt takes or has a zero byte in it.
Result<std::string> hash_password(const std::string& password, int cost);

/// True when the hash was made of this password. False for what is no hash.
bool is_password_of(const std::string& hash, const std::string& password);

}  // namespace skerry::platform::etcd
