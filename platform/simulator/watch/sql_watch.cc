// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/watch/sql_watch.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "platform/simulator/stage/database_reader.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::simulator {
namespace {

// With SQLite's thousand, few runs would have a fault near a checkpoint.
constexpr int kPagesPerCheckpoint = 50;

struct SqlListeners {
  EventAudit* audit = nullptr;
  std::function<void()> on_commit;
};

SqlListeners& sql_listeners() {
  static SqlListeners listeners;
  return listeners;
}

std::string_view take_word(std::string_view& sql) {
  const auto is_part = [](char c) { return to_lower(c) != to_upper(c) || (c >= '0' && c <= '9') || c == '_'; };
  const auto* const first = std::ranges::find_if(sql, is_part);
  const auto* const last = std::find_if_not(first, sql.end(), is_part);
  sql = {last, sql.end()};
  return {first, last};
}

/// The table that a statement writes, or else the first that it reads. Empty for other statements.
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

bool is_users_table(std::string_view table) {
  return !table.starts_with("skerry_") && !table.starts_with("sqlite_") && !table.starts_with("pragma_");
}

std::string with_values(sqlite3_stmt* statement) {
  char* text = sqlite3_expanded_sql(statement);
  const Defer release([text] { sqlite3_free(text); });
  return text != nullptr ? text : sqlite3_sql(statement);
}

std::string row_text(std::string_view table, const sql::Row& row) {
  std::string text(table);
  for (const sql::Value& value : row.values()) {
    text += static_cast<char>(value.index());
    if (const auto* number = std::get_if<std::int64_t>(&value)) text += fmt::to_string(*number);
    if (const auto* real = std::get_if<double>(&value)) text += fmt::to_string(*real);
    if (const auto* string = std::get_if<std::string>(&value)) text += *string;
    if (const auto* blob = std::get_if<sql::Blob>(&value)) text += blob->bytes;
  }
  return text;
}

class ConnectionWatch {
 public:
  ConnectionWatch(Node& node, sqlite3* connection) : node_(node), connection_(connection) {}

  void note(unsigned event, sqlite3_stmt* statement) {
    if (is_reading_table_ || sqlite3_sql(statement) == nullptr) return;
    const std::string_view sql = sqlite3_sql(statement);
    if (event == SQLITE_TRACE_STMT) return before(statement, sql);
    const Defer count([this] { changes_before_ = sqlite3_total_changes(connection_); });
    if (sql == "commit") return after_commit();
    if (sql.starts_with("savepoint ")) return savepoints_.push_back(writes_.size());
    if (sql.starts_with("release ") && !savepoints_.empty()) return savepoints_.pop_back();
    if (sql.starts_with("rollback to ") && !savepoints_.empty()) return writes_.resize(savepoints_.back());
    const bool writes = sqlite3_stmt_readonly(statement) == 0;
    const std::string_view table = table_of(sql, writes);
    if (table.empty()) return;
    if (writes) return after_write(statement, table);
    if (!is_users_table(table)) return;
    const telemetry::TraceId trace = telemetry::current_span().trace_id;
    if (stage_.is_telling()) stage_.tell(Weight::kDetail, node_.name, "read: " + with_values(statement), trace);
    stage_.pass({&node_, "read", table, "after it had read", trace});
  }

  void end_transaction() {
    writes_.clear();
    savepoints_.clear();
  }

 private:
  struct Write {
    std::string table;
    telemetry::TraceId trace;
    /// For the story.
    std::string text;
    std::optional<Effect> effect;
    std::string published = {};
  };

  void before(sqlite3_stmt* statement, std::string_view sql) {
    if (sql == "commit") {
      sqlite3_wal_autocheckpoint(connection_, kPagesPerCheckpoint);
      return pass_tables("sync", "during its commit to");
    }
    // SQLite also reports the start of each trigger.
    if (effect_ || sqlite3_stmt_readonly(statement) != 0) return;
    const std::string_view table = table_of(sql, true);
    if (table.empty() || !is_users_table(table)) return;
    std::string event = EventAudit::current_event();
    if (event.empty()) return;
    effect_ = audit_.effect_of(node_, std::move(event), with_values(statement));
    if (audit_.is_repeat(node_, *effect_)) rows_before_ = content_of(table);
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
    if (rows_before) {
      effect->changes = content_of(table);
      for (const auto& [row, count] : *rows_before) effect->changes[row] -= count;
      std::erase_if(effect->changes, [](const auto& row) { return row.second == 0; });
    }
    writes_.push_back({std::string(table), telemetry::current_span().trace_id,
                       stage_.is_telling() ? with_values(statement) : "", std::move(effect)});
    if (std::string_view(sqlite3_sql(statement)).starts_with("insert into skerry_outbox "))
      writes_.back().published = last_outbox_record();
  }

  void after_commit() {
    if (node_.is_doomed || sqlite3_get_autocommit(connection_) == 0) return;
    for (const Write& write : writes_) {
      if (write.effect) audit_.note_committed(node_, *write.effect);
      if (!write.published.empty()) audit_.note_published(node_, write.published);
      if (stage_.is_telling() && is_users_table(write.table))
        stage_.tell(Weight::kStep, node_.name, "committed: " + write.text, write.trace);
    }
    if (std::ranges::any_of(writes_, is_users_table, &Write::table)) stage_.soon(sql_listeners().on_commit);
    pass_tables("commit", "right after its commit to");
    end_transaction();
  }

  // Skerry's tables name a commit only if it has no others.
  void pass_tables(std::string_view verb, std::string_view phrase) {
    const bool has_users_table = std::ranges::any_of(writes_, is_users_table, &Write::table);
    std::set<std::string_view> seen;
    for (const Write& write : writes_) {
      if (is_users_table(write.table) == has_users_table && seen.insert(write.table).second)
        stage_.pass({&node_, verb, write.table, phrase, write.trace});
    }
  }

  std::string last_outbox_record() {
    sqlite3_blob* blob = nullptr;
    sqlite3_blob_open(connection_, "main", "skerry_outbox", "record", sqlite3_last_insert_rowid(connection_), 0, &blob);
    std::string record(static_cast<std::size_t>(sqlite3_blob_bytes(blob)), '\0');
    sqlite3_blob_read(blob, record.data(), static_cast<int>(record.size()), 0);
    sqlite3_blob_close(blob);
    return record;
  }

  RowChanges content_of(std::string_view table) {
    is_reading_table_ = true;
    const auto rows = read_rows(connection_, fmt::format("select * from \"{}\"", table));
    is_reading_table_ = false;
    RowChanges content;
    for (const sql::Row& row : rows.value_or(std::vector<sql::Row>())) ++content[row_text(table, row)];
    return content;
  }

  Stage& stage_ = *Stage::current();
  EventAudit& audit_ = *sql_listeners().audit;
  Node& node_;
  sqlite3* const connection_;
  /// Of the open transaction.
  std::vector<Write> writes_;
  std::vector<std::size_t> savepoints_;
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

void watch_sql(EventAudit& audit, std::function<void()> on_commit) {
  sql_listeners() = {&audit, std::move(on_commit)};
  sqlite3_auto_extension(reinterpret_cast<void (*)()>(&watch_connection));
}

}  // namespace skerry::platform::simulator
