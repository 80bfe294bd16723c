// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/migration_script.h"

namespace skerry::sql::internal::postgres {

Task<> run_migration(Transaction& tx, Task<> run) {
  const char* find_ledger = "select coalesce(to_regclass('skerry_migrations')::oid, 0)";
  const auto path = co_await tx.one<std::string>("select current_setting('search_path')");
  const auto ledger = co_await tx.one<std::int64_t>(find_ledger);
  co_await std::move(run);
  const auto ledger_now = co_await tx.one<std::int64_t>(find_ledger);
  if (ledger_now == ledger) co_return;
  // RESET also keeps the connection from being used again.
  co_await tx.execute("reset search_path");
  co_await tx.execute("select set_config('search_path', ?, true)", path);
}

}  // namespace skerry::sql::internal::postgres
