// SPDX-License-Identifier: Apache-2.0
//
// WaitingEvents lets an operator list, discard and hasten the events that wait in a service's database. The service
// may be running or stopped. `skerry ctl` uses it directly, and the dashboard through the service's admin port.
#pragma once

#include <boost/describe/class.hpp>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/kafka/record.h"

namespace skerry::sql {
class Database;
}

namespace skerry::events::internal {

/// kTasks is the outbox of the work queues. A task appears as a record with its queue as the topic and its id as the
/// key.
enum class WaitingPlace : std::uint8_t { kOutbox, kScheduled, kRetries, kTasks };
/// The places of events.
inline constexpr std::array kWaitingPlaces{WaitingPlace::kOutbox, WaitingPlace::kScheduled, WaitingPlace::kRetries};
/// "outbox", "scheduled", "retries" or "task_outbox".
std::string place_name(WaitingPlace place);
inline std::string_view waiting_noun(WaitingPlace place) { return place == WaitingPlace::kTasks ? "task" : "event"; }

inline constexpr std::int64_t kMaxListedWaitingEvents = 1'000;
/// Precedes the number in the ID of a task, so that it never selects an event.
inline constexpr std::string_view kWaitingTaskPrefix = "task:";

struct WaitingEvent {
  /// A number that is never reused or, in the retry queue, GROUP:TOPIC:PARTITION:OFFSET:TIMESTAMP.
  std::string id;
  /// When it entered the outbox, or else when it is due. Unset behind an earlier event of its key in the retry queue.
  std::optional<std::int64_t> time_ms = {};
  /// The name in the schedule, the group that retries it, or the queue of a task.
  std::string name = {};
  std::int64_t attempts = 0;
  std::uint64_t bytes = 0;
  /// The stored record in base64.
  std::string stored = {};
  bool value_omitted = false;

  /// Unset if the row is corrupt.
  std::optional<kafka::Record> record() const;
  void omit_value();
};
BOOST_DESCRIBE_STRUCT(WaitingEvent, (), (id, time_ms, name, attempts, bytes, stored, value_omitted))

/// Empty fields select all. The schedule has `topic` and `name`, and the retry queue `topic`, `group` and `key`.
/// Tasks have `topic`.
struct WaitingFilter {
  std::string topic = {};
  std::string name = {};
  std::string group = {};
  std::string key = {};
  /// For list().
  std::int64_t limit = 100;
};
BOOST_DESCRIBE_STRUCT(WaitingFilter, (), (topic, name, group, key, limit))

struct WaitingPage {
  std::vector<WaitingEvent> events;
  bool more = false;
};
BOOST_DESCRIBE_STRUCT(WaitingPage, (), (events, more))

/// Fails with INVALID_ARGUMENT unless the text has the form of an ID of this place.
Result<> check_waiting_id(WaitingPlace place, std::string_view id);

/// Errors: NOT_FOUND if the database has no such place, or the event is gone; INVALID_ARGUMENT for a malformed ID, or
/// a filter that the place does not have. The database must outlive this object, and this object its tasks.
class WaitingEvents {
 public:
  WaitingEvents(sql::Database& database, WaitingPlace place) : database_(database), place_(place) {}

  /// 0 if the database has no such place.
  Task<std::int64_t> count() const;
  /// In the order in which they leave; the retry queue key by key.
  Task<WaitingPage> list(WaitingFilter filter) const;
  Task<WaitingEvent> show(std::string id) const;
  /// Deletes the event, so that its key goes on. If it is being sent or handled at this moment, that may still succeed.
  /// A task also gives up its unique key.
  Task<WaitingEvent> discard(std::string id) const;
  /// Ends the event's delay; in the outbox, those of all events. FAILED_PRECONDITION if it is corrupt, or is behind
  /// another in the retry queue.
  Task<WaitingEvent> send(std::string id) const;
  /// Ends the retry delays of all matching events, and returns their number. Not for the schedule.
  Task<std::int64_t> send_all(WaitingFilter filter) const;

 private:
  sql::Database& database_;
  const WaitingPlace place_;
};

}  // namespace skerry::events::internal
