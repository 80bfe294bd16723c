// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/inbox.h"

#include <utility>

#include "skerry/durable/internal/rows.h"
#include "skerry/events/storage/tables.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/sql/upsert.h"

namespace skerry::events {

Task<> Inbox::create_tables() {
  co_await internal::change_schema_once(
      database_, "skerry_inbox_1",
      "create table skerry_inbox (consumer {short_key} not null, source {key} not null, id {key} not null, "
      "handled_at {int64} not null, primary key (consumer, source, id)) {clustered};"
      "create index skerry_inbox_by_age on skerry_inbox (handled_at);");
}

Task<bool> Inbox::claim(sql::Transaction& tx, std::string group, std::string source, std::string id) {
  const auto inserted = co_await tx.execute(
      sql::upsert(tx, "insert into skerry_inbox values (?, ?, ?, ?) on conflict (consumer, source, id) do nothing"),
      std::move(group), std::move(source), std::move(id), internal::now_ms());
  co_return inserted == 1;
}

Task<bool> Inbox::was_handled(sql::Executor& executor, std::string group, std::string source, std::string id) {
  const auto found =
      co_await executor.one<std::int64_t>("select 1 from skerry_inbox where consumer = ? and source = ? and id = ?",
                                          std::move(group), std::move(source), std::move(id));
  co_return found.has_value();
}

Task<std::int64_t> Inbox::prune(Time horizon) {
  return durable::delete_oldest(database_, {"skerry_inbox", "consumer, source, id", "handled_at"},
                                internal::to_ms(horizon), kMaxPrunedIds);
}

}  // namespace skerry::events
