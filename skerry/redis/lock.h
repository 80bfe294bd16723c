// SPDX-License-Identifier: Apache-2.0
//
// with_lock runs work in one process at a time. The lock is renewed while the work runs, and expires if its holder
// dies. A frozen holder or a failover can still let two run at once, so pass the fencing token to what the lock guards.
//
//   co_await redis::with_lock(client, "report", [&](std::int64_t token) { return write_report(token); });
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>

#include "skerry/redis/client.h"

namespace skerry::redis {

struct LockOptions {
  /// The lock expires this long after its last renewal. From 100 ms to 24 hours.
  std::chrono::milliseconds lease_timeout = std::chrono::seconds(30);
  /// How long to wait for another holder. With zero, the call tries once.
  std::chrono::milliseconds wait_timeout = std::chrono::seconds(30);
};

/// Takes the lock, runs work(token), and releases the lock however the work ends. Each holder of a name gets a higher
/// token than those before it. Not reentrant, and waiters have no order. The lock is the key "lock:NAME", and is lost
/// if no renewal succeeds in 90 % of the lease. Tokens also rise after Redis has lost its data, unless its clock has
/// gone back too.
///
/// Errors: those of the work and of Redis, and ABORTED with the detail "lock". That is "busy" if the work did not start
/// within `wait_timeout`, and "lost" if the lock was taken away or could not be renewed, which cancels the work.
Task<> with_lock(Client client, std::string name, std::function<Task<>(std::int64_t token)> work,
                 LockOptions options = {});

}  // namespace skerry::redis
