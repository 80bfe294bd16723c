// SPDX-License-Identifier: Apache-2.0
//
// DeadLetterWriter writes a bus's dead letters to Kafka; GroupHandler decides which records become one. A letter that
// Kafka rejects does not block its partition. If it is too large, it is written without its value. After any other
// rejection (no permission, no topic), it is queued in the service's database, followed by all later letters for its
// topic. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/events/subscriber/attempts.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// Refused letters of one topic that the database keeps. Beyond this, events wait in their partition.
inline constexpr std::int64_t kMaxUnsentDeadLetters = 100'000;

/// Creates the table for those letters.
Task<> create_unsent_table(sql::Database& database);

class DeadLetterWriter {
 public:
  /// The clients and the database outlive the writer. Without a database only write() may be called. `spec` describes
  /// new dead letter topics.
  DeadLetterWriter(kafka::Producer& producer, kafka::Admin& admin, sql::Database* database, kafka::TopicSpec spec)
      : producer_(producer), admin_(admin), database_(database), spec_(std::move(spec)) {}

  Task<> create_tables();
  /// Returns once the letter, a result of bury() or event_resolution(), is durable in Kafka or in the database.
  Task<> write(kafka::Record letter);
  /// Resolves the group's letter of a record that a replay has handled, if it has one. Reads the letters once a replay.
  Task<> resolve_replayed(kafka::Record record, std::string group, std::string replay);
  /// Sends the letters in the database that Kafka accepts now, and returns how many are left.
  Task<std::int64_t> send_unsent();
  /// Releases the group's holds whose dead letter has expired or was deleted.
  Task<> release_orphaned_holds(std::string topic, std::string group);

 private:
  kafka::TopicSpec spec_for(std::string queue) const;
  Task<> ensure_queue(std::string queue);
  Task<> prepare_redrive(kafka::Record letter);
  /// The caller holds `sending_`.
  Task<> send(kafka::Record letter);
  Task<std::int64_t> count_unsent(std::string queue);
  Task<> send_unsent_of(std::string queue);
  Task<std::set<HeldKeys::Hold>> without_letter(std::string queue, std::set<HeldKeys::Hold> holds);

  kafka::Producer& producer_;
  kafka::Admin& admin_;
  sql::Database* const database_;
  const kafka::TopicSpec spec_;
  // Held while a letter is sent. The broker checks the size of a whole batch, so letters that shared a batch could be
  // truncated although each of them fits.
  Mutex sending_;
  // The dead letter topics whose last write succeeded; at most one for each subscription.
  std::set<std::string> working_queues_;
  // The dead letter topics that prepare_redrive() has seen.
  std::set<std::string> prepared_queues_;

  /// The letters that were unresolved when a replay reached this process.
  struct ReplayedLetters {
    std::string replay;
    std::map<std::string, std::int32_t> partitions;  // by event name
  };
  Mutex resolving_;
  std::map<std::string, ReplayedLetters> replayed_;  // by dead letter topic
};

}  // namespace skerry::events::internal
