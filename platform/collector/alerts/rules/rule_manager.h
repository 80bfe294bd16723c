// SPDX-License-Identifier: Apache-2.0
//
// RuleManager evaluates each group of rules at its interval, and follows changes to the rule files. A file that becomes
// invalid is reported, and its last valid rules stay in use.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/rules/rule_group.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::collector::alerts {

/// A group that has taken this long leaves a turn to the others next time.
inline constexpr std::chrono::seconds kSlowEvaluation{1};
/// The name that stands for the file of the generated rules.
inline constexpr std::string_view kGeneratedRulesFile = "<generated>";

/// A group after its last evaluation.
struct RuleGroupStatus {
  std::string file;
  std::string name;
  std::chrono::milliseconds interval{0};
  std::size_t limit = 0;
  std::vector<RuleState> rules;
};

/// Use it on one worker, apart from the const member functions, which are thread-safe.
class RuleManager {
 public:
  /// Receives the firing and the newly resolved alerts after each evaluation of a group.
  using AlertSink = std::function<void(std::vector<Alert>)>;

  /// `storage` and `logs` must outlive the manager.
  RuleManager(AlertSettings settings, SeriesStorage& storage, AlertSink sink, const LogStore* logs = nullptr);

  /// Loads the generated rules and the files. Fails if a file is invalid.
  Task<> load();
  /// Replaces the generated rules. The alerts of a rule that is gone end, and the others continue.
  Task<> generate_for(std::vector<MonitoredService> services);
  /// Runs until it is cancelled.
  Task<> run(std::string external_url);

  std::vector<std::shared_ptr<const RuleGroupStatus>> groups() const;
  /// How long after the start the rules with this name may take to report an alert that is true, or 0 without such a
  /// rule.
  std::chrono::milliseconds report_delay(std::string_view alert_name) const;
  /// Why files are refused at present.
  std::vector<std::string> file_errors() const;

 private:
  using GroupKey = std::pair<std::string, std::string>;
  /// The content of each file, or why it cannot be read, and its language.
  using FileContents = std::map<std::string, std::pair<Result<std::string>, RuleLanguage>>;
  struct Slot {
    explicit Slot(RuleGroup rules) : group(std::move(rules)) {}

    RuleGroup group;
    RuleGroupStatus description;
    /// Takes effect before the next evaluation.
    std::optional<RuleGroupDefinition> update = std::nullopt;
    /// The next evaluation is the last one.
    bool removed = false;
    bool busy = false;
    bool restored = false;
    /// Its last evaluation was slow.
    bool is_slow = false;
    skerry::internal::Throttle missed_warnings{std::chrono::minutes(10)};
    Timestamp next = 0;
  };

  bool has_files() const { return !settings_.rule_files.empty() || !settings_.log_rule_files.empty(); }
  FileContents read_files() const;
  Task<> follow_files();
  Task<> apply_files(FileContents contents);
  void define(const std::string& file, std::vector<RuleGroupDefinition> groups);
  std::chrono::milliseconds start_due_groups(Scope& scope);
  void note_missed(const GroupKey& key, Slot& slot);
  Task<> evaluate(GroupKey key, Timestamp time);
  void publish(const GroupKey& key, std::shared_ptr<const RuleGroupStatus> status);

  const AlertSettings settings_;
  SeriesStorage& storage_;
  const AlertSink sink_;
  RuleEnvironment environment_;
  std::atomic<bool> stopping_{false};
  Semaphore generated_turns_{settings_.max_concurrent_groups};
  Semaphore file_turns_{settings_.max_concurrent_groups};
  /// A slow group of a file needs one of these as well, so that a turn is left for the quick ones.
  Semaphore slow_turns_{std::max<std::size_t>(1, settings_.max_concurrent_groups - 1)};
  skerry::internal::ClockJumps clock_jumps_;
  std::chrono::steady_clock::time_point paused_until_;
  FileContents applied_;
  std::map<GroupKey, Slot> slots_;
  telemetry::Counter evaluations_;
  telemetry::Counter failures_;
  telemetry::Counter missed_;
  telemetry::Gauge invalid_files_;
  mutable std::mutex mutex_;
  // The rest is guarded by mutex_.
  std::map<GroupKey, std::shared_ptr<const RuleGroupStatus>> statuses_;
  std::map<std::string, std::string> file_errors_;
};

}  // namespace skerry::platform::collector::alerts
