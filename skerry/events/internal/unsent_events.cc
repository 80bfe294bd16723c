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
  const char* const query = database.engine() == sql::Engine::kSqlite
                                ? "select 1 from sqlite_master where name = 'skerry_outbox'"
                                : "select 1 where to_regclass('skerry_outbox') is not null";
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
  const std::optional<UnsentEventRow> row = co_await database.transaction([id](sql::Transaction& tx) {
    return tx.one<UnsentEventRow>("delete from skerry_outbox where position = ? returning position, created_at, record",
                                  id);
  });
  if (!row) co_return std::nullopt;
  co_return unsent_event_of(*row);
}

}  // namespace skerry::events::internal
