// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/unsent_table.h"

#include "skerry/sql/internal/portable_script.h"

namespace skerry::events::internal {

Task<> create_unsent_table(sql::Database& database) {
  co_await database.fill_once("skerry_unsent_dead_letters_1", [](sql::Transaction& tx) -> Task<> {
    co_await sql::internal::portable_script(
        tx,
        "create table skerry_unsent_dead_letters (id {serial}, topic {name} not null, "
        "leased_until {int64} not null default 0, record {blob} not null) {strict};"
        "create index skerry_unsent_dead_letters_by_topic on skerry_unsent_dead_letters (topic, id);");
  });
}

}  // namespace skerry::events::internal
