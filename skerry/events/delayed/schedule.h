// SPDX-License-Identifier: Apache-2.0
//
// Schedule keeps delayed events in the service's database until they are due. One transaction deletes an event here and
// adds it to the outbox, so it is published once, whichever processes run the timer and whenever they crash. A
// cancellation deletes the same row, and thus either wins or reports that it came too late.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "skerry/durable/internal/alarm.h"
#include "skerry/events/outbox.h"
#include "skerry/sql/internal/database_clock.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::events::internal {

/// The maximum number of events that one transaction moves to the outbox.
inline constexpr std::int64_t kMaxReleasedEvents = 100;
/// How often the timer looks for events of other processes, which matters only if such a process has stopped.
inline constexpr std::chrono::milliseconds kScheduleSweepInterval{5'000};

/// Thread-safe. The database must outlive the schedule.
class Schedule {
 public:
  using Release = std::function<Task<>(sql::Transaction&, OutgoingEvent)>;

  Schedule(sql::Database& database, telemetry::Gauge waiting) : database_(database), waiting_(std::move(waiting)) {}

  Task<> create_tables();
  /// Precondition: the event has `deliver_at`.
  Task<> add(sql::Transaction& tx, OutgoingEvent event);
  static Task<bool> cancel(sql::Transaction& tx, std::string name);
  /// Passes events to `release` in the order of their times, until cancelled.
  Task<> run(Release release);

 private:
  Task<durable::NextLook> release_due(Release& release);

  sql::Database& database_;
  telemetry::Gauge waiting_;
  sql::internal::DatabaseClock clock_;
  durable::Alarm alarm_;
  durable::Moment next_count_;
};

/// Schedules an event in a transaction of its own. Fails with FAILED_PRECONDITION if `database` is null.
Task<> schedule_alone(sql::Database* database, Outbox* outbox, OutgoingEvent event);

}  // namespace skerry::events::internal
