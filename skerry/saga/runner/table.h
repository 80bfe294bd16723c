// SPDX-License-Identifier: Apache-2.0
//
// The runner's SQL for the saga table, which has one row per saga.
//
// A row is either free or leased to a Runner until lease_until_ms. Each new lease has a higher fencing token, which
// exposes an owner that lost its lease without noticing. due_ms is when the saga next needs work.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/saga/progress.h"
#include "skerry/sql/database.h"

namespace skerry::saga::internal {

/// Maximum number of finished sagas removed per purge_ended(), to avoid blocking writers.
inline constexpr int kMaxPurged = 1'000;

struct SagaRow {
  std::string id;
  std::string definition;
  int version = 0;
  std::string state;
  /// T as JSON, Progress as JSON.
  std::string data;
  std::string progress;
  /// The span in which the saga started, and the baggage of the transaction that moved it last, as W3C headers.
  std::string traceparent;
  std::string tracestate;
  std::string baggage;
  std::int64_t created_ms = 0;
  std::int64_t changed_ms = 0;
  std::optional<std::int64_t> due_ms;
  std::optional<std::string> owner;
  std::optional<std::int64_t> lease_until_ms;
  std::int64_t fence = 0;
};
BOOST_DESCRIBE_STRUCT(SagaRow, (),
                      (id, definition, version, state, data, progress, traceparent, tracestate, baggage, created_ms,
                       changed_ms, due_ms, owner, lease_until_ms, fence))

/// Selects the rows of one definition that `owner` may work on at `now_ms`.
struct DueQuery {
  std::string definition;
  int version = 0;
  std::string owner;
  std::int64_t now_ms = 0;
  std::int64_t limit = 0;
};

/// Sagas that have not ended.
struct OpenCount {
  std::string definition;
  int version = 0;
  std::string state;
  std::int64_t count = 0;
  std::int64_t oldest_ms = 0;
};
BOOST_DESCRIBE_STRUCT(OpenCount, (), (definition, version, state, count, oldest_ms))

Task<> create_tables(sql::Database& database);
/// Returns false if the saga exists. Otherwise call save_row() or free_id() before `tx` commits.
Task<bool> reserve_id(sql::Transaction& tx, std::string id);
Task<> free_id(sql::Transaction& tx, std::string id);
/// Reads the row. Other transactions on the saga wait until `tx` ends.
Task<std::optional<SagaRow>> lock_row(sql::Transaction& tx, std::string id);
/// Returns false if lock_row() would have to wait for another turn.
Task<bool> try_lock_row(sql::Transaction& tx, std::string id);
/// Inserts or replaces the row.
Task<> save_row(sql::Transaction& tx, SagaRow row);
Task<std::optional<SagaRow>> find_row(sql::Executor& executor, std::string id);
/// Newest first. A filter that is nullopt matches all rows.
Task<std::vector<SagaRow>> list_rows(sql::Executor& executor, std::optional<std::string> state,
                                     std::optional<std::string> definition, std::int64_t limit, std::int64_t offset);

/// Returns the IDs of due rows that are unleased or leased to the owner, and of rows whose foreign lease has expired.
Task<std::vector<std::string>> due_ids(sql::Executor& executor, DueQuery query);
/// Returns the next future time at which a row will match due_ids().
Task<std::optional<std::int64_t>> next_due_ms(sql::Executor& executor, DueQuery query);
/// See skerry/durable/internal/agenda.h.
void add_agenda_queries(std::vector<sql::Statement>& queries, const std::string& definition, int version);
Task<> renew_leases(sql::Database& database, std::string owner, std::int64_t until_ms);
Task<std::vector<std::string>> leased_ids(sql::Executor& executor, std::string owner);
/// Releases all the owner's rows so that they can be claimed immediately.
Task<> release_leases(sql::Database& database, std::string owner);
/// The same for one row, after any transaction that is still working on it. Returns whether the owner had it.
Task<bool> release_lease(sql::Database& database, std::string owner, std::string id);
/// For rows that were written before the clock was set back: shortens their leases, and makes those with timers due,
/// so that a turn moves the timers.
Task<> recall_from_future(sql::Database& database, std::int64_t now_ms, std::chrono::milliseconds lease);

inline constexpr durable::OldRows kEndedSagas{.table = "skerry_saga",
                                              .key = "id",
                                              .time = "changed_ms",
                                              .condition = "state in ('completed', 'cancelled')",
                                              .mysql_index = "skerry_saga_by_state",
                                              .mysql_order = "state, changed_ms"};
Task<std::int64_t> purge_ended(sql::Database& database, std::int64_t before_ms);
Task<std::vector<OpenCount>> count_open(sql::Executor& executor);
/// Returns up to `limit` of the sagas that `open` counts, oldest first.
Task<std::vector<SagaRow>> oldest_open(sql::Executor& executor, OpenCount open, std::int64_t limit);

}  // namespace skerry::saga::internal
