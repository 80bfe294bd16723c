// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/unsent_events.h"

#include <boost/describe/class.hpp>

#include <chrono>
#include <utility>

#include "skerry/events/storage/record_storage.h"

namespace skerry::events::internal {
namespace {

struct UnsentEventRow {
  std::int64_t position = 0;
  std::int64_t created_at = 0;
  sql::Blob record;
};
BOOST_DESCRIBE_STRUCT(UnsentEventRow, (), (position, created_at, record))

UnsentEvent unsent_event_of(const UnsentEventRow& row) {
  UnsentEvent event{.id = row.position, .created_at = kafka::Timestamp(std::chrono::milliseconds(row.created_at))};
  if (Result<kafka::Record> record = load_record(row.record.bytes)) event.record = *std::move(record);
  return event;
}

Task<> require_outbox(sql::Database& database) {
  const char* query = database.engine() == sql::Engine::kSqlite
                          ? "select 1 from sqlite_master where name = 'skerry_outbox'"
                          : "select 1 where to_regclass('skerry_outbox') is not null";
  if (database.engine() == sql::Engine::kMysql)
    query = "select 1 from information_schema.tables where table_schema = database() and table_name = 'skerry_outbox'";
  const auto found = co_await database.one<std::int64_t>(query);
  if (!found) co_await Error::not_found("the database has no outbox: check the names of the service and the database");
}

}  // namespace

Task<std::vector<UnsentEvent>> list_unsent_events(sql::Database& database, std::int64_t limit) {
  co_await require_outbox(database);
  const auto rows = co_await database.query<UnsentEventRow>(
      "select position, created_at, record from skerry_outbox order by position limit ?", limit);
  std::vector<UnsentEvent> events;
  for (const UnsentEventRow& row : rows) events.push_back(unsent_event_of(row));
  co_return events;
}

Task<std::optional<UnsentEvent>> discard_unsent_event(sql::Database& database, std::int64_t id) {
  co_await require_outbox(database);
  const std::optional<UnsentEventRow> row =
      co_await database.transaction([id](sql::Transaction& tx) -> Task<std::optional<UnsentEventRow>> {
        auto found = co_await tx.one<UnsentEventRow>(
            "select position, created_at, record from skerry_outbox where position = ?", id);
        const std::int64_t deleted = co_await tx.execute("delete from skerry_outbox where position = ?", id);
        if (deleted == 0) found.reset();
        co_return found;
      });
  if (!row) co_return std::nullopt;
  co_return unsent_event_of(*row);
}

}  // namespace skerry::events::internal
