// SPDX-License-Identifier: Apache-2.0
//
// CircuitBreaker stops calling a target when too many calls fail. While the circuit is open, calls fail immediately,
// which saves the caller a pointless wait and lets the target recover. After that, a few probe calls test the target.
//
//   CircuitBreaker payments;
//   Receipt receipt = co_await payments([&] { return payment.Charge(order); });
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <mutex>
#include <type_traits>
#include <utility>

#include "skerry/async/context.h"
#include "skerry/async/task.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"

namespace skerry {

/// True for errors that point to the target rather than the request: UNAVAILABLE, DEADLINE_EXCEEDED, INTERNAL and
/// UNKNOWN.
bool blames_target(const Error& error);

struct CircuitBreakerPolicy {
  /// The circuit opens when this fraction of the calls in the last `window` failed, given at least `min_calls` calls.
  double failure_share = 0.5;
  std::uint32_t min_calls = 20;
  std::chrono::nanoseconds window = std::chrono::seconds(10);
  /// How long the circuit stays open before it admits probes. Probes that take longer than this, and than a second,
  /// make room for others.
  std::chrono::nanoseconds open_time = std::chrono::seconds(5);
  /// The number of successful probes that closes the circuit. One failed probe reopens it.
  std::uint32_t probes = 3;
  std::function<bool(const Error&)> is_failure = blames_target;
};

/// Thread-safe. Share one breaker among all calls to a target; it must outlive them.
class CircuitBreaker {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  enum class State : std::uint8_t { kClosed, kOpen, kHalfOpen };
  /// kUnknown means that the call was abandoned before it revealed anything about the target.
  enum class Outcome : std::uint8_t { kSucceeded, kFailed, kUnknown };
  /// Permission to make one call.
  struct Permit {
    std::uint64_t epoch;
  };

  explicit CircuitBreaker(CircuitBreakerPolicy policy = {});

  /// Requests permission for a call at `now`. Fails with UNAVAILABLE and a retry-after hint if the call is rejected.
  /// You must report the outcome of an admitted call to ended().
  Result<Permit> admit(TimePoint now);
  /// Records the outcome of a call. Calls that started before the last state change are ignored.
  void ended(Permit permit, Outcome outcome, TimePoint now);
  State state() const;

  /// Runs the Task that f() returns, or fails like admit(). A call that exceeds its deadline counts as a failure; a
  /// call cancelled for any other reason is not counted.
  template <class F>
  auto operator()(F f) -> std::invoke_result_t<F&> {
    using T = typename std::invoke_result_t<F&>::value_type;
    const Permit permit = co_await admit(steady_now());
    Outcome outcome = Outcome::kUnknown;
    const Defer tell([&] {
      const auto left = time_left();
      if (outcome == Outcome::kUnknown && left && left->count() <= 0) outcome = Outcome::kFailed;
      ended(permit, outcome, steady_now());
    });
    Result<T> result = co_await f().result();
    outcome = !result && policy_.is_failure(result.error()) ? Outcome::kFailed : Outcome::kSucceeded;
    co_return co_await std::move(result);
  }

 private:
  // The window slides one bucket at a time.
  static constexpr std::int64_t kBuckets = 10;
  struct Bucket {
    std::int64_t number = -1;
    std::uint32_t calls = 0;
    std::uint32_t failures = 0;
  };

  void enter(State state);
  void open(TimePoint now);
  void count(Outcome outcome, TimePoint now);
  bool fails_too_often(std::int64_t last_bucket) const;

  const CircuitBreakerPolicy policy_;
  mutable std::mutex mutex_;
  State state_ = State::kClosed;
  // Counts state changes.
  std::uint64_t epoch_ = 0;
  std::array<Bucket, kBuckets> buckets_;
  // While half-open: when the running probes lose their places.
  TimePoint open_until_;
  std::uint32_t probes_begun_ = 0;
  std::uint32_t probes_succeeded_ = 0;
};

}  // namespace skerry
