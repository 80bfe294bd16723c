// SPDX-License-Identifier: Apache-2.0
//
// Rewrites what this module stores when a system moves to other engines: the offsets in records, commits and tables,
// and the rows of the outbox. Code that stores an offset in a new place must add it here. Does no I/O.
#pragma once

#include <array>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/kafka/internal/moved_offsets.h"
#include "skerry/sql/value.h"

namespace skerry::events::internal {

/// The tables that hold offsets.
inline constexpr auto kTablesWithOffsets =
    std::to_array<std::string_view>({"skerry_attempts", "skerry_checkpoints", "skerry_held_events", "skerry_held_keys",
                                     "skerry_inbox", "skerry_parked", "skerry_retries", "skerry_unsent_dead_letters"});

/// The columns that the outbox has only on a database server.
inline constexpr auto kServerOutboxColumns = std::to_array<std::string_view>({"shard", "lane"});
/// Appends their values to a row of SQLite's outbox. DATA_LOSS for a damaged row.
Result<> add_outbox_columns(std::span<const std::string> columns, std::vector<sql::Value>& row);

class MovedEvents {
 public:
  /// `offsets` must outlive this object.
  explicit MovedEvents(const kafka::internal::MovedOffsets& offsets) : offsets_(offsets) {}

  /// Call these for all records and commits first. The name of a dead letter topic can be split in several ways, so
  /// only they tell whose letters it holds.
  void learn(const kafka::Record& record);
  void learn(const std::string& group, const kafka::PartitionOffset& commit);

  void move(kafka::Record& record) const;
  void move(const std::string& group, kafka::PartitionOffset& commit) const;
  /// Leaves the rows of other tables alone. DATA_LOSS for a damaged row.
  Result<> move(std::string_view table, std::span<const std::string> columns, std::vector<sql::Value>& row) const;

 private:
  void move_letter_headers(kafka::Record& record) const;
  void move_replay_request(kafka::Record& record) const;
  std::string moved_name(const std::string& topic, std::string name, char separator) const;

  const kafka::internal::MovedOffsets& offsets_;
  /// By dead letter topic.
  std::map<std::string, std::string> original_topics_;
};

}  // namespace skerry::events::internal
