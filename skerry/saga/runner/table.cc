// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/table.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "skerry/base/internal/clock_jumps.h"
#include "skerry/saga/key.h"
#include "skerry/sql/internal/portable_script.h"
#include "skerry/sql/upsert.h"

namespace skerry::saga::internal {
namespace {

// Not clustered: on SQLite, rows of a kilobyte would make the tree deep and spill into overflow pages.
constexpr const char* kScript = R"(
create table skerry_saga (
  id {name} primary key,
  definition {name} not null,
  version {int64} not null,
  state {name} not null,
  data {text} not null,
  progress {text} not null,
  traceparent text not null,
  tracestate text not null,
  baggage {text} not null,
  created_ms {int64} not null,
  changed_ms {int64} not null,
  due_ms {int64},
  owner {name},
  lease_until_ms {int64},
  fence {int64} not null
) {strict};
)";
constexpr const char* kSagaIndexes = R"(
create index skerry_saga_due on skerry_saga (definition, version, due_ms) where due_ms is not null;
create index skerry_saga_leased on skerry_saga (definition, version, lease_until_ms) where owner is not null;
create index skerry_saga_open on skerry_saga (definition, version, state, created_ms)
  where state in ('running', 'compensating', 'stuck');
create index skerry_saga_ended on skerry_saga (changed_ms) where state in ('completed', 'cancelled');
create index skerry_saga_by_age on skerry_saga (created_ms);
)";
// MySQL has no partial indexes.
constexpr const char* kMysqlSagaIndexes = R"(
create index skerry_saga_due on skerry_saga (definition, version, due_ms);
create index skerry_saga_leased on skerry_saga (owner, lease_until_ms);
create index skerry_saga_open on skerry_saga (state, definition, version, created_ms);
create index skerry_saga_by_state on skerry_saga (state, changed_ms);
create index skerry_saga_by_age on skerry_saga (created_ms);
)";

// On PostgreSQL, turns read and write their row through upserts. A select or update would take a predicate lock on a
// whole index page, and the serializable transactions of unrelated sagas would keep aborting each other.
constexpr const char* kLockOrInsertPlaceholder =
    "insert into skerry_saga as s select ?1, '', 0, '', '', '', '', '', '', 0, 0, null, null, null, 0 "
    "from pg_advisory_xact_lock('skerry_saga'::regclass::integer, hashtext(?2)) "
    "on conflict (id) do update set fence = s.fence returning *";

constexpr const char* kReleaseLeases =
    "update skerry_saga set owner = null, lease_until_ms = null, due_ms = 0 where owner = ?";

// When many sagas are open, MySQL would choose a plan that reads the ended ones too.
std::string select_by_index(const sql::Executor& executor, std::string_view columns, std::string_view index,
                            std::string_view rest) {
  return fmt::format("select {} from {} {}", columns, durable::by_index(executor.engine(), "skerry_saga", index), rest);
}

}  // namespace

Task<> create_tables(sql::Database& database) {
  co_await database.fill_once("skerry_saga_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(tx, kScript);
    co_await sql::internal::portable_script(tx, tx.engine() == sql::Engine::kMysql ? kMysqlSagaIndexes : kSagaIndexes);
  });
}

Task<> save_row(sql::Transaction& tx, SagaRow row) {
  if (tx.engine() == sql::Engine::kSqlite) {
    // Most turns keep the state and the lease. SQLite rewrites the index entries of every column that a statement sets.
    const std::int64_t changed = co_await tx.execute(
        "update skerry_saga set data = ?, progress = ?, baggage = ?, changed_ms = ?, due_ms = ?, fence = ? "
        "where id = ? and state = ? and owner is ? and lease_until_ms is ?",
        row.data, row.progress, row.baggage, row.changed_ms, row.due_ms, row.fence, row.id, row.state, row.owner,
        row.lease_until_ms);
    if (changed == 1) co_return;
  }
  co_await tx.execute(
      sql::upsert(
          tx,
          "insert into skerry_saga (id, definition, version, state, data, progress, traceparent, tracestate, baggage, "
          "created_ms, changed_ms, due_ms, owner, lease_until_ms, fence) "
          "values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) on conflict (id) do update set "
          "definition = excluded.definition, version = excluded.version, state = excluded.state, data = excluded.data, "
          "progress = excluded.progress, traceparent = excluded.traceparent, tracestate = excluded.tracestate, "
          "baggage = excluded.baggage, created_ms = excluded.created_ms, changed_ms = excluded.changed_ms, "
          "due_ms = excluded.due_ms, owner = excluded.owner, lease_until_ms = excluded.lease_until_ms, "
          "fence = excluded.fence"),
      row.id, row.definition, row.version, row.state, row.data, row.progress, row.traceparent, row.tracestate,
      row.baggage, row.created_ms, row.changed_ms, row.due_ms, row.owner, row.lease_until_ms, row.fence);
}

Task<bool> reserve_id(sql::Transaction& tx, std::string id) {
  if (tx.engine() == sql::Engine::kMysql) {
    // Reading a missing row would lock the gap around it, and two starts would deadlock.
    co_await tx.execute(
        "insert into skerry_saga values (?, '', 0, '', '', '', '', '', '', 0, 0, null, null, null, 0) "
        "on duplicate key update id = id",
        id);
  }
  // Without the advisory lock, since a transaction may start any number of sagas.
  auto read =
      tx.engine() != sql::Engine::kPostgres ? find_row(tx, id) : tx.one<SagaRow>(kLockOrInsertPlaceholder, id, nullptr);
  const std::optional<SagaRow> row = co_await std::move(read);
  co_return !row || row->state.empty();
}

Task<> free_id(sql::Transaction& tx, std::string id) {
  co_await tx.execute("delete from skerry_saga where id = ? and state = ''", std::move(id));
}

Task<std::optional<SagaRow>> lock_row(sql::Transaction& tx, std::string id) {
  if (tx.engine() == sql::Engine::kSqlite) co_return co_await find_row(tx, std::move(id));
  if (!valid_id(id)) co_return std::nullopt;
  if (tx.engine() == sql::Engine::kMysql)
    co_return co_await tx.one<SagaRow>("select * from skerry_saga where id = ? and state <> '' for update", id);
  std::optional<SagaRow> row = co_await tx.one<SagaRow>(kLockOrInsertPlaceholder, id, id);
  if (row && !row->state.empty()) co_return row;
  co_await free_id(tx, std::move(id));
  co_return std::nullopt;
}

Task<bool> try_lock_row(sql::Transaction& tx, std::string id) {
  if (tx.engine() == sql::Engine::kSqlite) co_return true;
  const char* lock = tx.engine() == sql::Engine::kMysql
                         ? "select 1 from skerry_saga where id = ? for update skip locked"
                         : "select pg_try_advisory_xact_lock('skerry_saga'::regclass::integer, hashtext(?))";
  const auto locked = co_await tx.one<bool>(lock, std::move(id));
  co_return locked.value_or(false);
}

Task<std::optional<SagaRow>> find_row(sql::Executor& executor, std::string id) {
  return executor.one<SagaRow>("select * from skerry_saga where id = ?", std::move(id));
}

Task<std::vector<SagaRow>> list_rows(sql::Executor& executor, std::optional<std::string> state,
                                     std::optional<std::string> definition, std::int64_t limit, std::int64_t offset) {
  return executor.query<SagaRow>(
      "select * from skerry_saga where state = coalesce(?, state) and definition = coalesce(?, definition) "
      "order by created_ms desc limit ? offset ?",
      std::move(state), std::move(definition), limit, offset);
}

Task<std::vector<std::string>> due_ids(sql::Executor& executor, DueQuery query) {
  auto ids = co_await executor.query<std::string>(
      select_by_index(executor, "id", "skerry_saga_due",
                      "where definition = ? and version = ? and due_ms <= ? and (owner is null or owner = ?) "
                      "order by due_ms limit ?"),
      query.definition, query.version, query.now_ms, query.owner, query.limit);
  auto abandoned = co_await executor.query<std::string>(
      "select id from skerry_saga where definition = ? and version = ? and owner is not null and lease_until_ms <= ? "
      "and owner <> ? order by lease_until_ms limit ?",
      query.definition, query.version, query.now_ms, query.owner, query.limit);
  std::ranges::move(abandoned, std::back_inserter(ids));
  co_return ids;
}

Task<std::optional<std::int64_t>> next_due_ms(sql::Executor& executor, DueQuery query) {
  const std::string timer =
      select_by_index(executor, "due_ms", "skerry_saga_due",
                      "where definition = ?1 and version = ?2 and due_ms > ?3 and (owner is null or owner = ?4) "
                      "order by due_ms limit 1");
  const std::string either = fmt::format(
      "select min(ms) from (select ({}) as ms union all select min(lease_until_ms) from skerry_saga "
      "where definition = ?1 and version = ?2 and owner is not null and lease_until_ms > ?3 and owner <> ?4) as times",
      timer);
  co_return co_await executor.exactly_one<std::optional<std::int64_t>>(either, query.definition, query.version,
                                                                       query.now_ms, query.owner);
}

void add_agenda_queries(std::vector<sql::Statement>& queries, const std::string& definition, int version) {
  for (const char* query :
       {"select min(due_ms) from skerry_saga where definition = ? and version = ? and due_ms is not null",
        "select 0 from skerry_saga where definition = ? and version = ? and owner is not null limit 1",
        // Only a running service shows these to an operator. The list repeats the condition of the index.
        "select 0 from skerry_saga where state in ('running', 'compensating', 'stuck') and definition = ? and version "
        "= ? and state = 'stuck' limit 1"})
    queries.push_back({query, sql::values(definition, version)});
}

Task<> renew_leases(sql::Database& database, std::string owner, std::int64_t until_ms) {
  durable::RowsUpdate renewal{.table = "skerry_saga",
                              .key = "id",
                              .change = {"lease_until_ms = ?", sql::values(until_ms)},
                              .choice = {"owner = ?", sql::values(owner)}};
  co_await durable::update_unlocked(database, std::move(renewal));
}

Task<std::vector<std::string>> leased_ids(sql::Executor& executor, std::string owner) {
  return executor.query<std::string>("select id from skerry_saga where owner = ?", std::move(owner));
}

Task<> release_leases(sql::Database& database, std::string owner) {
  co_await durable::run_apart(database, {kReleaseLeases, sql::values(owner)});
}

Task<bool> release_lease(sql::Database& database, std::string owner, std::string id) {
  co_return co_await database.transaction(durable::apart(), [&](sql::Transaction& tx) -> Task<bool> {
    co_await lock_row(tx, id);
    const std::int64_t released = co_await tx.execute(std::string(kReleaseLeases) + " and id = ?", owner, id);
    co_return released == 1;
  });
}

Task<> recall_from_future(sql::Database& database, std::int64_t now_ms, std::chrono::milliseconds lease) {
  const auto update_open = [&](sql::Statement change, sql::Statement choice) {
    choice.sql = "state in ('running', 'compensating', 'stuck') and " + choice.sql;
    return durable::update_unlocked(database, {.table = "skerry_saga",
                                               .key = "id",
                                               .change = std::move(change),
                                               .choice = std::move(choice),
                                               .mysql_index = "skerry_saga_open"});
  };
  const std::int64_t future_ms = now_ms + std::chrono::milliseconds(skerry::internal::kMinClockJump).count();
  sql::Statement shorten{"lease_until_ms = ?", sql::values(now_ms + lease.count())};
  sql::Statement leased{"lease_until_ms > ?", sql::values(future_ms + lease.count())};
  co_await update_open(std::move(shorten), std::move(leased));
  sql::Statement make_due{"due_ms = 0"};
  sql::Statement waiting{"due_ms > ? and changed_ms > ?", sql::values(now_ms, future_ms)};
  co_await update_open(std::move(make_due), std::move(waiting));
}

Task<std::int64_t> purge_ended(sql::Database& database, std::int64_t before_ms) {
  return durable::delete_oldest(database, kEndedSagas, before_ms, kMaxPurged);
}

Task<std::vector<OpenCount>> count_open(sql::Executor& executor) {
  return executor.query<OpenCount>(
      "select definition, version, state, count(*) as count, min(created_ms) as oldest_ms from skerry_saga "
      "where state in ('running', 'compensating', 'stuck') group by definition, version, state");
}

// The list of states repeats the condition of the index.
Task<std::vector<SagaRow>> oldest_open(sql::Executor& executor, OpenCount open, std::int64_t limit) {
  return executor.query<SagaRow>(
      select_by_index(executor, "*", "skerry_saga_open",
                      "where state in ('running', 'compensating', 'stuck') and definition = ? and "
                      "version = ? and state = ? order by created_ms limit ?"),
      std::move(open.definition), open.version, std::move(open.state), limit);
}

}  // namespace skerry::saga::internal
