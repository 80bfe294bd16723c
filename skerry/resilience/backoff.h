// SPDX-License-Identifier: Apache-2.0
//
// Exponential backoff with jitter. The delay grows after each failure and is partly random, so that callers that failed
// together do not retry together. Pure: tests can pass in the random number.
//
//   Backoff backoff(policy);
//   co_await sleep(backoff.next());       // after each failure
//   backoff.reset();                      // after a success
#pragma once

#include <chrono>
#include <cstdint>

namespace skerry {

struct BackoffPolicy {
  /// The delay after the first failure. Each consecutive failure multiplies the delay by `factor`, up to `max`.
  std::chrono::nanoseconds first = std::chrono::milliseconds(20);
  std::chrono::nanoseconds max = std::chrono::seconds(1);
  double factor = 2;
  /// The random fraction of a delay. With 0.5, the actual delay is between 50% and 100% of the computed one.
  double jitter = 0.5;
};

/// A random number in [0, 1).
double random_fraction();

/// Returns the delay after `failures` (at least 1) consecutive failures. `random` is in [0, 1); 0 selects the full
/// delay.
std::chrono::nanoseconds backoff_delay(const BackoffPolicy& policy, std::uint32_t failures,
                                       double random = random_fraction());

/// Counts consecutive failures. Not thread-safe; use it from one task.
class Backoff {
 public:
  explicit Backoff(BackoffPolicy policy = {}) : policy_(policy) {}

  /// Records a failure and returns the delay before the next attempt. See backoff_delay().
  std::chrono::nanoseconds next(double random = random_fraction()) {
    return backoff_delay(policy_, ++failures_, random);
  }
  /// Resets the failure count. Call it after a success.
  void reset() { failures_ = 0; }

 private:
  BackoffPolicy policy_;
  std::uint32_t failures_ = 0;
};

}  // namespace skerry
