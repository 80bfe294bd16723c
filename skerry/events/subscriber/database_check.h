// SPDX-License-Identifier: Apache-2.0
//
// DatabaseCheck keeps an instance out of a consumer group whose running members use another database. Such a group
// would split its inbox and its aggregates' positions whenever a partition moves.
//
// Every database has a random id, which members append to their Kafka client id. An instance compares the ids before it
// joins, and again before it handles its first record, in case another instance joined at the same moment. Kafka stores
// nothing, so a group may move to a new database once its old members have stopped.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "skerry/kafka/admin.h"
#include "skerry/sql/database.h"

namespace skerry::events::internal {

/// The "reason" detail of a refusal, whose code is FAILED_PRECONDITION.
inline constexpr const char* kDifferentDatabase = "DIFFERENT_DATABASE";

class DatabaseCheck {
 public:
  /// Returns the database's id, which the first call creates.
  static Task<std::string> identify(sql::Database& database);

  /// `admin` must outlive the check. A killed member is gone after `session_timeout`.
  DatabaseCheck(kafka::Admin& admin, std::string database_id, std::chrono::milliseconds session_timeout)
      : admin_(admin), id_(std::move(database_id)), session_timeout_(session_timeout) {}

  /// Adds the database's id to a consumer's client id.
  void label(kafka::ConnectionOptions& connection) const;
  /// Returns true if all members use this database, and false if the brokers do not tell. Otherwise fails, after a wait
  /// for members that have died or are leaving.
  Task<bool> verify(std::string group, bool joined) const;

 private:
  /// The lowest id of another database among the members.
  Task<std::optional<std::string>> other_database(std::string group) const;

  kafka::Admin& admin_;
  const std::string id_;
  const std::chrono::milliseconds session_timeout_;
};

}  // namespace skerry::events::internal
