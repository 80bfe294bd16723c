// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/sql_watch.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "platform/simulator_engine/stage/sqlite_disk.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// With SQLite's thousand, few runs would have a fault near a checkpoint.
constexpr int kPagesPerCheckpoint = 50;

constinit const SqlListeners* sqlite_listeners = nullptr;

std::string_view take_word(std::string_view& sql) {
  const auto is_part = [](char c) { return to_lower(c) != to_upper(c) || (c >= '0' && c <= '9') || c == '_'; };
  const auto* const first = std::ranges::find_if(sql, is_part);
  const auto* const last = std::find_if_not(first, sql.end(), is_part);
  sql = {last, sql.end()};
  return {first, last};
}

std::string with_values(sqlite3_stmt* statement) {
  char* text = sqlite3_expanded_sql(statement);
  const Defer release([text] { sqlite3_free(text); });
  return text != nullptr ? text : sqlite3_sql(statement);
}

std::string all_rows_query(std::string_view table) { return fmt::format("select * from \"{}\"", table); }

class ConnectionWatch {
 public:
  ConnectionWatch(Node& node, sqlite3* connection) : node_(node), connection_(connection) {}

  void note(unsigned event, sqlite3_stmt* statement) {
    if (is_reading_table_ || sqlite3_sql(statement) == nullptr) return;
    const std::string_view sql = sqlite3_sql(statement);
    if (event == SQLITE_TRACE_STMT) return before(statement, sql);
    const Defer count([this] { changes_before_ = sqlite3_total_changes(connection_); });
    if (sql == "commit") return after_commit();
    if (transaction_.follow_savepoint(sql)) return;
    const bool writes = sqlite3_stmt_readonly(statement) == 0;
    const std::string_view table = table_of(sql, writes);
    if (table.empty()) return;
    if (writes) return after_write(statement, table);
    if (!is_users_table(table)) return;
    transaction_.note_read(table, telemetry::current_span().trace_id,
                           stage_.is_telling() ? with_values(statement) : "");
  }

  void end_transaction() { transaction_.end_transaction(); }

 private:
  void before(sqlite3_stmt* statement, std::string_view sql) {
    if (sql == "commit") {
      sqlite3_wal_autocheckpoint(connection_, kPagesPerCheckpoint);
      transaction_.pass_tables("sync", "during its commit to");
      if (node_.is_doomed) follow_last_commit();
      return;
    }
    // SQLite also reports the start of each trigger.
    if (effect_ || sqlite3_stmt_readonly(statement) != 0) return;
    const std::string_view table = table_of(sql, true);
    if (!is_users_table(table)) return;
    std::string event = EventAudit::current_event();
    if (event.empty()) return;
    effect_ = audit_.effect_of(node_, std::move(event), with_values(statement));
    if (audit_.is_repeat(node_, *effect_)) rows_before_ = read_table(table);
  }

  void after_write(sqlite3_stmt* statement, std::string_view table) {
    std::optional<Effect> effect = std::exchange(effect_, std::nullopt);
    const auto rows_before = std::exchange(rows_before_, std::nullopt);
    // After a change of the schema, SQLite first ends the statement without running it, and keeps the last count.
    const bool has_run = sqlite3_total_changes(connection_) != changes_before_;
    if (sqlite3_get_autocommit(connection_) != 0) return;
    if (!has_run || sqlite3_changes(connection_) == 0) {
      if (effect) audit_.note_fruitless(node_, *effect);
      return;
    }
    if (rows_before) effect->changes = difference(read_table(table), *rows_before);
    transaction_.writes().push_back({std::string(table), telemetry::current_span().trace_id,
                                     stage_.is_telling() ? with_values(statement) : "", std::move(effect)});
    if (std::string_view(sqlite3_sql(statement)).starts_with("insert into skerry_outbox "))
      transaction_.writes().back().published = last_outbox_record();
  }

  void after_commit() {
    if (!node_.is_doomed && sqlite3_get_autocommit(connection_) != 0) transaction_.note_commit();
  }

  // The process dies before it learns the outcome, so the tables have to show whether the commit has survived.
  void follow_last_commit() {
    std::map<std::string, RowChanges> tables;
    for (const TransactionWatch::Write& write : transaction_.writes()) {
      if (!tables.contains(write.table)) tables[write.table] = read_table(write.table);
    }
    stage_.soon([&machine = *node_.machine, tables = std::move(tables), transaction = transaction_]() mutable {
      for (const auto& [table, content] : tables) {
        const auto rows = sqlite_listeners->reader->read(machine, all_rows_query(table), {});
        if (!rows || counted_rows(table, *rows) != content) return;
      }
      // A later power cut must not take back what the audit has counted.
      if (!tables.empty()) sync_sqlite_files(machine);
      transaction.note_commit(false);
    });
  }

  std::string last_outbox_record() {
    sqlite3_blob* blob = nullptr;
    sqlite3_blob_open(connection_, "main", "skerry_outbox", "record", sqlite3_last_insert_rowid(connection_), 0, &blob);
    std::string record(static_cast<std::size_t>(sqlite3_blob_bytes(blob)), '\0');
    sqlite3_blob_read(blob, record.data(), static_cast<int>(record.size()), 0);
    sqlite3_blob_close(blob);
    return record;
  }

  RowChanges read_table(std::string_view table) {
    is_reading_table_ = true;
    const auto rows = read_rows(connection_, all_rows_query(table));
    is_reading_table_ = false;
    return counted_rows(table, rows.value_or(std::vector<sql::Row>()));
  }

  Stage& stage_ = *Stage::current();
  EventAudit& audit_ = *sqlite_listeners->audit;
  Node& node_;
  sqlite3* const connection_;
  TransactionWatch transaction_{node_, *sqlite_listeners};
  /// Of the statement in progress.
  std::optional<Effect> effect_;
  std::optional<RowChanges> rows_before_;
  int changes_before_ = 0;
  bool is_reading_table_ = false;
};

int watch_connection(sqlite3* connection, char**, const sqlite3_api_routines*) {
  Node* node = Stage::current_node();
  if (node == nullptr || node->host == nullptr) return SQLITE_OK;
  const auto watch = std::make_shared<ConnectionWatch>(*node, connection);
  Stage::current()->keep(watch);
  sqlite3_rollback_hook(
      connection, [](void* own) { static_cast<ConnectionWatch*>(own)->end_transaction(); }, watch.get());
  const auto note = [](unsigned event, void* own, void* statement, void*) {
    static_cast<ConnectionWatch*>(own)->note(event, static_cast<sqlite3_stmt*>(statement));
    return 0;
  };
  return sqlite3_trace_v2(connection, SQLITE_TRACE_STMT | SQLITE_TRACE_PROFILE, note, watch.get());
}

}  // namespace

std::string_view table_of(std::string_view sql, bool writes) {
  for (std::string_view word = take_word(sql); !word.empty(); word = take_word(sql)) {
    const auto is = [&word](std::string_view keyword) { return equals_ignoring_case(word, keyword); };
    if (is("create") || is("alter") || is("drop") || is("pragma")) break;
    if (writes ? !is("into") && !is("update") && !is("delete") : !is("from")) continue;
    word = take_word(sql);
    if (is("or")) take_word(sql);
    if (is("or") || is("from")) word = take_word(sql);
    if (!is("select")) return sql.starts_with('.') ? take_word(sql) : word;
  }
  return {};
}

std::vector<std::string_view> words_of(std::string_view sql) {
  std::vector<std::string_view> words;
  for (std::string_view word = take_word(sql); !word.empty(); word = take_word(sql)) words.push_back(word);
  return words;
}

void watch_sqlite(const SqlListeners& listeners) {
  sqlite_listeners = &listeners;
  sqlite3_auto_extension(reinterpret_cast<void (*)()>(&watch_connection));
}

}  // namespace skerry::platform::simulator
