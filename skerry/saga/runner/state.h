// SPDX-License-Identifier: Apache-2.0
//
// RunnerState is the shared state of a Runner: definitions, clock, metrics and the loop's wake-up signal.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/durable/internal/alarm.h"
#include "skerry/durable/internal/housekeeping.h"
#include "skerry/saga/action.h"
#include "skerry/saga/runner.h"
#include "skerry/saga/runner/metrics.h"
#include "skerry/sql/database.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::saga::internal {

using durable::kNever;

/// A jump of the database's clock to a later time.
struct JumpAhead {
  std::int64_t from_ms = 0;
  std::int64_t by_ms = 0;

  /// Whether the clock showed this time before the jump.
  bool follows(std::int64_t time_ms) const { return by_ms > 0 && time_ms < from_ms + by_ms / 2; }
};

class RunnerState {
 public:
  RunnerState(sql::Database& database, RunnerOptions options);
  RunnerState(const RunnerState&) = delete;
  RunnerState& operator=(const RunnerState&) = delete;

  sql::Database& database() { return database_; }
  const RunnerOptions& options() const { return options_; }
  /// This runner's lease owner ID. Changes on restart.
  const std::string& owner() const { return owner_; }
  /// Call before now(), which follows the database's clock so that all machines agree on leases and timers.
  /// Returns the clock's last jump if this process has seen it and it went ahead.
  Task<JumpAhead> synchronize_clock(sql::Executor& executor);
  Time now() const;
  std::int64_t now_ms() const { return now().time_since_epoch().count(); }
  SagaMetrics& metrics();

  Result<> add(AnyDefinition definition);
  const AnyDefinition* find(const std::string& name, int version) const;
  /// Returns the definition with the highest version.
  const AnyDefinition* find_latest(const std::string& name) const;
  std::vector<const Plan*> plans() const;

  durable::Alarm& alarm() { return alarm_; }
  bool broker_delays_replies() const { return housekeeping_->broker_delays_replies(); }

 private:
  sql::Database& database_;
  const RunnerOptions options_;
  const std::string owner_;
  std::map<std::pair<std::string, int>, AnyDefinition> definitions_;
  sql::internal::DatabaseClock clock_;
  /// Guards the next two members.
  std::mutex jump_mutex_;
  /// The database's clock less the monotonic one, at the last synchronize_clock().
  std::optional<std::int64_t> offset_ms_;
  JumpAhead jump_;
  std::once_flag metrics_once_;
  std::optional<SagaMetrics> metrics_;
  durable::Alarm alarm_;
  const std::shared_ptr<durable::Housekeeping> housekeeping_ = durable::Housekeeping::of(database_);
};

}  // namespace skerry::saga::internal
