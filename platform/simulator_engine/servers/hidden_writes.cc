// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/hidden_writes.h"

#include <algorithm>
#include <utility>

namespace skerry::platform::simulator {
namespace {

constexpr const char* kWritingFunctionsQuery =
    "select lower(proname) from pg_catalog.pg_proc where provolatile = 'v' and oid >= 16384";
// A transaction gets its ID with its first change.
constexpr const char* kWrittenTablesQuery =
    "with held as (select * from pg_catalog.pg_locks where pid = ?) "
    "select distinct replace(coalesce(pg_partition_root(c.oid), c.oid::regclass)::text, '\"', '') "
    "from held join pg_catalog.pg_class c on c.oid = relation "
    "where mode in ('RowExclusiveLock', 'AccessExclusiveLock') and relkind in ('r', 'p', 'm') and "
    "relpersistence <> 't' and c.oid >= 16384 and exists (select from held where locktype = 'transactionid') "
    "order by 1";

}  // namespace

Result<> HiddenWrites::learn_functions(PostgresProcess& monitor) {
  if (functions_) return {};
  const Result<std::vector<sql::Row>> rows = monitor.query(kWritingFunctionsQuery);
  if (!rows) return fail(rows.error());
  std::set<std::string>& names = functions_.emplace();
  for (const sql::Row& row : *rows) names.insert(row.as<std::string>().value());
  return {};
}

bool HiddenWrites::are_possible_in(const PostgresStatement& statement) const {
  const auto may_write = [this](const std::string& name) { return functions_ && functions_->contains(name); };
  return statement.hides_tables || std::ranges::any_of(statement.functions, may_write);
}

Result<> HiddenWrites::name_tables(std::vector<TransactionWatch::Write>& writes, const Machine& service,
                                   pid_t process) {
  using Write = TransactionWatch::Write;
  if (std::ranges::count(writes, "", &Write::table) == 0) return {};
  const Result<std::vector<sql::Row>> rows = service.read(kWrittenTablesQuery, {std::int64_t{process}});
  if (!rows) return fail(rows.error());
  std::vector<std::string> tables;
  for (const sql::Row& row : *rows) {
    std::string table = row.as<std::string>().value();
    if (std::ranges::count(writes, table, &Write::table) == 0) tables.push_back(std::move(table));
  }
  for (Write& write : std::exchange(writes, {})) {
    if (!write.table.empty()) {
      writes.push_back(std::move(write));
      continue;
    }
    for (const std::string& table : tables) {
      writes.push_back({table, write.trace, write.text + ", which wrote to " + table,
                        is_users_table(table) ? write.effect : std::nullopt});
    }
  }
  return {};
}

}  // namespace skerry::platform::simulator
