// SPDX-License-Identifier: Apache-2.0
//
// Passive outlier ejection. An instance whose calls fail several times in a row receives no calls for a while, and for
// longer each time. There are no health checks; only real calls count. When the ejection ends, the instance receives
// calls again, and its first failure ejects it again.
//
//   outlier.record(now, CallOutcome::kFailed, policy);
//   const bool usable = !outlier.ejected(now);
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>

namespace skerry::discovery {

struct OutlierPolicy {
  /// The number of consecutive failures that ejects an instance. Zero disables ejection.
  std::uint32_t consecutive_failures = 5;
  /// The duration of the first ejection. The nth consecutive ejection lasts n times as long, up to `max_ejection`.
  std::chrono::milliseconds base_ejection{10'000};
  std::chrono::milliseconds max_ejection{300'000};
  /// The maximum fraction of instances ejected at once. If most instances fail, they are not outliers, and a call that
  /// may fail is better than no call.
  double max_ejected_share = 0.5;
};

/// The outcome of a call as the caller sees it. kFailed covers refused connections, UNAVAILABLE, and any other response
/// that points to the instance rather than the request.
enum class CallOutcome : std::uint8_t { kSucceeded, kFailed };

/// The failure history of one instance. Thread-safe.
class OutlierState {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// Records an outcome and returns true if it ejected the instance. Never ejects if `may_eject` is false.
  bool record(TimePoint now, CallOutcome outcome, const OutlierPolicy& policy, bool may_eject = true);
  bool ejected(TimePoint now) const { return now < ejected_until(); }
  /// The end of the latest ejection.
  TimePoint ejected_until() const { return ejected_until_.load(std::memory_order_relaxed); }
  /// The number of ejections since the last sustained recovery.
  std::uint32_t ejections() const;

 private:
  mutable std::mutex mutex_;
  std::uint32_t failures_ = 0;
  std::uint32_t successes_since_ejection_ = 0;
  std::uint32_t ejections_ = 0;
  std::atomic<TimePoint> ejected_until_{};
};

}  // namespace skerry::discovery
