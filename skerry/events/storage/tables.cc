// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/storage/tables.h"

#include <utility>

#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {

Task<> change_schema_once(sql::Database& database, std::string name, std::string script) {
  co_await database.fill_once(std::move(name),
                              [&script](sql::Transaction& tx) { return sql::internal::portable_script(tx, script); });
}

Task<bool> has_table(sql::Database& database, std::string name) {
  const char* query = "select 1 from sqlite_master where name = ?";
  if (database.engine() == sql::Engine::kPostgres) query = "select 1 where to_regclass(?) is not null";
  if (database.engine() == sql::Engine::kMysql) {
    query = "select 1 from information_schema.tables where table_schema = database() and table_name = ?";
  }
  const auto found = co_await database.one<std::int64_t>(query, std::move(name));
  co_return found.has_value();
}

}  // namespace skerry::events::internal
