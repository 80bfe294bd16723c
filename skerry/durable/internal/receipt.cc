// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/receipt.h"

#include <charconv>
#include <map>
#include <mutex>
#include <utility>

namespace skerry::durable {
namespace {

struct WatchedTransactions {
  // Watches nest where a command starts another saga.
  struct Entry {
    int watches = 0;
    std::optional<std::string> receipt;
  };
  std::mutex mutex;
  std::map<const sql::Transaction*, Entry> entries;
};

WatchedTransactions& watched() {
  static WatchedTransactions transactions;
  return transactions;
}

bool is_watched(const sql::Transaction& tx) {
  const std::lock_guard lock(watched().mutex);
  return watched().entries.contains(&tx);
}

}  // namespace

ReceiptWatch::ReceiptWatch(const sql::Transaction& tx) : tx_(tx) {
  const std::lock_guard lock(watched().mutex);
  ++watched().entries[&tx_].watches;
}

ReceiptWatch::~ReceiptWatch() {
  const std::lock_guard lock(watched().mutex);
  if (--watched().entries[&tx_].watches == 0) watched().entries.erase(&tx_);
}

std::optional<std::string> ReceiptWatch::receipt() const {
  const std::lock_guard lock(watched().mutex);
  return watched().entries[&tx_].receipt;
}

Task<> add_to_outbox(sql::Transaction& tx, std::string_view outbox, sql::Statement insert) {
  const bool needs_position = is_watched(tx);
  std::int64_t position = 0;
  if (needs_position && tx.engine() == sql::Engine::kPostgres) {
    insert.sql += " returning position";
    position = co_await tx.exactly_one<std::int64_t>(insert.sql, std::move(insert.arguments));
  } else {
    co_await tx.execute(insert.sql, std::move(insert.arguments));
    if (!needs_position) co_return;
    const char* last = tx.engine() == sql::Engine::kMysql ? "select last_insert_id()" : "select last_insert_rowid()";
    position = co_await tx.exactly_one<std::int64_t>(last);
  }
  const std::lock_guard lock(watched().mutex);
  const auto entry = watched().entries.find(&tx);
  if (entry != watched().entries.end()) entry->second.receipt = fmt::format("{} {}", outbox, position);
}

Task<bool> is_unsent(sql::Database& database, std::string receipt) {
  const std::size_t space = receipt.find(' ');
  const std::string outbox = receipt.substr(0, space);
  if (space == std::string::npos || (outbox != kEventOutbox && outbox != kTaskOutbox)) co_return false;
  std::int64_t position = 0;
  std::from_chars(receipt.data() + space + 1, receipt.data() + receipt.size(), position);
  const std::string query = fmt::format("select 1 from {} where position = ?", outbox);
  const auto row = co_await database.one(query, position);
  co_return row.has_value();
}

}  // namespace skerry::durable
