// SPDX-License-Identifier: Apache-2.0
//
// Notifier runs the dispatcher: it delivers the notifications that are due, with retries, and records on disk what has
// been notified, so that a restart neither repeats a notification nor loses a resolution.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "platform/collector/alerts/notify/dispatcher.h"
#include "skerry/async/sync.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector::alerts {

/// A notification that fails this often is tried again after the group interval.
inline constexpr int kMaxDeliveryAttempts = 5;
inline constexpr std::chrono::seconds kDeliveryTimeout{15};
inline constexpr BackoffPolicy kDeliveryBackoff{.first = std::chrono::milliseconds(500),
                                                .max = std::chrono::minutes(1)};
/// How long a destination counts as failing after its last failure.
inline constexpr std::chrono::minutes kFailureMemory{10};
/// The number of searches for contexts in one notification.
inline constexpr std::size_t kMaxSearchesPerNotification = 10;

struct NotifierOptions {
  AlertSettings settings;
  std::vector<Destination> destinations;
  StateFile file;
  /// Both must outlive the notifier.
  const SilenceStore* silences = nullptr;
  ContextCache* contexts = nullptr;
  /// May be null.
  std::function<Task<CallGraph>()> calls = nullptr;
  /// May be null. While it returns a URL, the alerts of rules link to their pages and name their victims.
  std::function<std::string()> dashboard_url = nullptr;
  /// May be null. While it returns false, another notifier sends the alerts, and here all count as silenced.
  std::function<bool()> is_sender = nullptr;
};

/// Thread-safe, apart from restore(), run() and save(), which must not overlap.
class Notifier {
 public:
  explicit Notifier(NotifierOptions options);

  /// Reads what was notified before. Blocks.
  Result<> restore(const ReportDelay& delay_of);
  /// Runs until it is cancelled.
  Task<> run(std::string external_url);
  /// Writes what has been notified, if that has changed.
  Task<> save();

  /// Returns how many of the alerts were dropped for lack of room.
  std::size_t put(std::vector<Alert> alerts);
  /// The firing and the recently resolved alerts.
  std::vector<SharedAlert> alerts() const;
  std::vector<SharedAlert> unrepeated_alerts();
  std::vector<AlertStatus> statuses();
  /// Which destination fails, and why. Empty if none does.
  std::string failure() const;

  /// What has been notified, for another notifier's adopt(), and a number that grows when that changes.
  std::string record() const;
  std::uint64_t record_revision() const { return record_revision_; }
  Result<> adopt(std::string_view record);

 private:
  /// Sends a destination's notifications one at a time, and within its rate limit.
  struct Lane {
    Mutex turn;
    /// Only one notification of each rule waits for `turn`, so the rules alternate.
    std::map<std::string, std::shared_ptr<Mutex>> rule_turns;
    std::deque<std::chrono::steady_clock::time_point> attempts;
  };

  Task<> refresh_calls();
  std::vector<Notification> take_due();
  Task<> deliver(Notification notification);
  Task<> attempt(const Notification* notification);
  void finish(const Notification& notification, bool delivered);
  void note_outcome(std::size_t destination, const Result<>& sent);

  const NotifierOptions options_;
  std::vector<Lane> lanes_;
  telemetry::CounterFamily notifications_;
  telemetry::Counter dropped_;
  std::chrono::steady_clock::time_point next_calls_refresh_;
  bool has_save_failed_ = false;
  bool was_sender_ = true;
  std::atomic<std::uint64_t> record_revision_ = 0;
  mutable std::mutex mutex_;
  Dispatcher dispatcher_;
  /// By destination: its latest error, and when that was.
  std::map<std::size_t, std::pair<std::string, std::chrono::steady_clock::time_point>> failures_;
  std::chrono::steady_clock::time_point next_drop_warning_;
};

}  // namespace skerry::platform::collector::alerts
