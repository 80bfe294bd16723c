// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox/retry_requests.h"

#include "skerry/events/storage/tables.h"
#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {

Task<> create_retry_requests(sql::Database& database) {
  co_await database.fill_once("skerry_outbox_retry_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(
        tx, "create table skerry_outbox_retry (id {int64} primary key, requests {int64} not null) {strict}");
    co_await tx.execute("insert into skerry_outbox_retry values (1, 0)");
  });
}

Task<bool> request_outbox_retry(sql::Database& database) {
  const bool exists = co_await has_table(database, "skerry_outbox_retry");
  if (exists) co_await database.execute("update skerry_outbox_retry set requests = requests + 1");
  co_return exists;
}

Task<std::int64_t> count_retry_requests(sql::Database& database) {
  const auto requests = co_await database.one<std::int64_t>("select requests from skerry_outbox_retry");
  co_return requests.value_or(0);
}

}  // namespace skerry::events::internal
