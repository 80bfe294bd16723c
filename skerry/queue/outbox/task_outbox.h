// SPDX-License-Identifier: Apache-2.0
//
// TaskOutbox is what one queue keeps in a database: the committed tasks that the broker does not have yet, and the
// unique keys. Tasks have no order, so relays claim single rows; the outbox of events leases whole shards instead.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "skerry/async/once.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/durable/internal/alarm.h"
#include "skerry/queue/storage/envelope.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::queue::internal {

/// Thread-safe.
class TaskOutbox {
 public:
  /// A failover that loses commits gives their positions to new rows, so a position alone does not identify a row.
  struct Claimed {
    std::int64_t position = 0;
    std::int64_t created_at = 0;
    std::string id;
    /// Includes this one.
    std::uint32_t claims = 0;
    /// An error if the row is damaged.
    Result<Envelope> task;
  };
  struct Backlog {
    std::int64_t tasks = 0;
    std::chrono::milliseconds oldest_age{0};
    /// The age of the oldest row of each other queue. No relay reports on a name that is no longer in use.
    std::map<std::string, std::chrono::milliseconds> other_queues = {};
  };

  TaskOutbox(std::string queue, const QueueOptions& options);

  /// Creates the tables, once.
  Task<> open();
  /// Takes over the rows and keys of QueueOptions::renamed_from.
  Task<> adopt_former_rows();
  /// Returns the id of the task, or of the one that holds its key.
  Task<std::string> add(sql::Transaction& tx, Envelope task, std::chrono::milliseconds unique_timeout);
  Task<std::string> add_alone(Envelope task, std::chrono::milliseconds unique_timeout);
  /// Only logs a warning if the task does not hold the key.
  Task<> release_key(std::string key, std::string id);
  Task<> remove_expired_keys(skerry::internal::RetentionClock& expiry);

  /// Hides up to `limit` rows from other claims for `duration`, and returns them. New rows come first.
  Task<std::vector<Claimed>> claim(int limit, std::chrono::milliseconds duration);
  Task<> hide(std::vector<std::int64_t> positions, std::chrono::milliseconds duration);
  /// Hides the rows that were hidden before the clock was set back for `longest` from now.
  Task<> shorten_claims(std::chrono::milliseconds longest);
  /// The rows must be from one claim.
  Task<> remove(std::vector<const Claimed*> rows);
  /// Also decides whether the outbox is full, until the next call.
  Task<Backlog> measure();

  /// Woken by each commit that adds a task through this object.
  durable::Alarm& alarm() { return *alarm_; }
  /// Runs until cancelled.
  Task<> keep_on_agenda();

 private:
  const std::string queue_;
  const std::string former_queue_;
  sql::Database& database_;
  const std::int64_t max_tasks_;
  sql::internal::DatabaseClock clock_;
  Once opened_;
  std::atomic<bool> is_full_ = false;
  /// Shared with transactions, which may commit after the queue's handle is gone.
  const std::shared_ptr<durable::Alarm> alarm_ = std::make_shared<durable::Alarm>();
};

}  // namespace skerry::queue::internal
