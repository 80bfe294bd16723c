// SPDX-License-Identifier: Apache-2.0
//
// TransactionWatch follows the transactions of one connection, on any engine. Reads and commits become moments and
// lines of the story, and the audit learns what was published and what each event changed.
#pragma once

#include <functional>
#include <optional>

#include "platform/simulator_engine/stage/database_reader.h"
#include "platform/simulator_engine/watch/event_audit.h"

namespace skerry::platform::simulator {

bool is_users_table(std::string_view table);
RowChanges counted_rows(std::string_view table, const std::vector<sql::Row>& rows);
RowChanges difference(RowChanges after, const RowChanges& before);

/// Passes a moment for each of the tables. Skerry's own name a commit only if it has no others.
void pass_commit(Moment moment, const std::vector<std::pair<std::string, telemetry::TraceId>>& tables);

struct SqlListeners {
  EventAudit* audit = nullptr;
  DatabaseReader* reader = nullptr;
  /// Runs between two steps, after a commit has changed a table that is not Skerry's.
  std::function<void()> on_commit;
};

class TransactionWatch {
 public:
  struct Write {
    std::string table;
    telemetry::TraceId trace;
    /// For the story.
    std::string text;
    std::optional<Effect> effect;
    /// A row of the outbox.
    std::string published = {};
  };

  TransactionWatch(Node& node, const SqlListeners& listeners) : node_(node), listeners_(listeners) {}

  /// Of the open transaction.
  std::vector<Write>& writes() { return writes_; }
  /// Returns false for any other statement.
  bool follow_savepoint(std::string_view sql);
  /// `text` is for the story.
  void note_read(std::string_view table, const telemetry::TraceId& trace, std::string_view text);
  void pass_tables(std::string_view verb, std::string_view phrase, std::optional<Fault>* taken = nullptr);
  /// Passes no moment if the node's process has ended meanwhile.
  void note_commit(bool is_alive = true);
  void end_transaction();

 private:
  Stage& stage_ = *Stage::current();
  Node& node_;
  const SqlListeners& listeners_;
  std::vector<Write> writes_;
  std::vector<std::size_t> savepoints_;
};

}  // namespace skerry::platform::simulator
