// SPDX-License-Identifier: Apache-2.0
//
// PasswordHasher creates and verifies bcrypt hashes. Each takes tens of milliseconds of CPU time, so the work runs off
// the workers, and a flood of login attempts can occupy only a few threads.
#pragma once

#include <string>

#include "skerry/resilience/bulkhead.h"

namespace skerry::auth {

struct PasswordOptions {
  /// From 4 to 31. Each step doubles the work.
  int cost = 10;
  /// Calls beyond these limits fail with RESOURCE_EXHAUSTED.
  BulkheadLimits limits = {.running = 2, .waiting = 64};
};

/// Thread-safe. Must outlive its tasks.
class PasswordHasher {
 public:
  explicit PasswordHasher(PasswordOptions options = {}) : cost_(options.cost), bulkhead_(options.limits) {}

  /// Fails with INVALID_ARGUMENT for more than 72 bytes or a NUL byte, which bcrypt would silently cut off.
  Task<std::string> hash(std::string password);
  /// For an unknown user, pass an empty hash: the result is false, but takes as long as for a known user.
  Task<bool> verify(std::string hash, std::string password);

 private:
  const int cost_;
  Bulkhead bulkhead_;
};

}  // namespace skerry::auth
