// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/watch/transaction_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace skerry::platform::simulator {

bool is_users_table(std::string_view table) {
  constexpr auto kPrefixes = std::to_array<std::string_view>({"skerry_", "sqlite_", "pragma_", "pg_", "information_"});
  return !table.empty() && std::ranges::none_of(kPrefixes, [&](auto prefix) { return table.starts_with(prefix); });
}

RowChanges counted_rows(std::string_view table, const std::vector<sql::Row>& rows) {
  RowChanges content;
  for (const sql::Row& row : rows) {
    std::string text(table);
    for (const sql::Value& value : row.values()) {
      text += static_cast<char>(value.index());
      if (const auto* number = std::get_if<std::int64_t>(&value)) text += fmt::to_string(*number);
      if (const auto* real = std::get_if<double>(&value)) text += fmt::to_string(*real);
      if (const auto* string = std::get_if<std::string>(&value)) text += *string;
      if (const auto* blob = std::get_if<sql::Blob>(&value)) text += blob->bytes;
    }
    ++content[text];
  }
  return content;
}

RowChanges difference(RowChanges after, const RowChanges& before) {
  for (const auto& [row, count] : before) after[row] -= count;
  std::erase_if(after, [](const auto& row) { return row.second == 0; });
  return after;
}

void pass_commit(Moment moment, const std::vector<std::pair<std::string, telemetry::TraceId>>& tables) {
  const bool has_users_table = std::ranges::any_of(tables, [](const auto& one) { return is_users_table(one.first); });
  std::set<std::string_view> seen;
  for (const auto& [table, trace] : tables) {
    if (is_users_table(table) != has_users_table || !seen.insert(table).second) continue;
    moment.object = table;
    moment.trace = trace;
    Stage::current()->pass(moment);
  }
}

bool TransactionWatch::follow_savepoint(std::string_view sql) {
  if (sql.starts_with("savepoint ")) {
    savepoints_.push_back(writes_.size());
  } else if (sql.starts_with("rollback to ") && !savepoints_.empty()) {
    writes_.resize(savepoints_.back());
    if (sql.contains("; release ")) savepoints_.pop_back();
  } else if (sql.starts_with("release ") && !savepoints_.empty()) {
    savepoints_.pop_back();
  } else {
    return false;
  }
  return true;
}

void TransactionWatch::note_read(std::string_view table, const telemetry::TraceId& trace, std::string_view text) {
  if (stage_.is_telling()) stage_.tell(Weight::kDetail, node_.name, fmt::format("read: {}", text), trace);
  stage_.pass({&node_, "read", table, "after it had read", trace});
}

void TransactionWatch::pass_tables(std::string_view verb, std::string_view phrase, std::optional<Fault>* taken) {
  std::vector<std::pair<std::string, telemetry::TraceId>> tables;
  tables.reserve(writes_.size());
  for (const Write& write : writes_) tables.emplace_back(write.table, write.trace);
  pass_commit({&node_, verb, {}, phrase, {}, taken}, tables);
}

void TransactionWatch::note_commit(bool is_alive) {
  for (const Write& write : writes_) {
    if (write.effect) listeners_.audit->note_committed(node_, *write.effect);
    if (!write.published.empty()) listeners_.audit->note_published(node_, write.published);
    if (stage_.is_telling() && is_users_table(write.table)) {
      stage_.tell(Weight::kStep, node_.name, "committed: " + write.text, write.trace,
                  subject_of(node_.machine->name, write.table));
    }
  }
  if (std::ranges::any_of(writes_, is_users_table, &Write::table)) stage_.soon(listeners_.on_commit);
  if (is_alive) pass_tables("commit", "right after its commit to");
  end_transaction();
}

void TransactionWatch::end_transaction() {
  writes_.clear();
  savepoints_.clear();
}

}  // namespace skerry::platform::simulator
