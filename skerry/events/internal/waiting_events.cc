// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/waiting_events.h"

#include <map>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/json.h"
#include "skerry/durable/internal/rows.h"
#include "skerry/events/cloud_event.h"
#include "skerry/events/outbox/retry_requests.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/storage/tables.h"
#include "skerry/events/subscriber/retry_queue.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::events::internal {
namespace {

/// How the rows of a place map to WaitingRow.
struct WaitingTable {
  const char* place;
  const char* title;
  const char* name_column;
  const char* columns;
  const char* order;

  std::string name() const { return fmt::format("skerry_{}", place); }
};

constexpr std::array<WaitingTable, 4> kWaitingTables{{
    {"outbox", "outbox", "''",
     "position as number, created_at as time_ms, '' as lane_topic, 0 as part, 0 as lane, 0 as record_time, 0 as tries",
     "position"},
    {"scheduled", "schedule", "name",
     "position as number, due_at as time_ms, '' as lane_topic, 0 as part, 0 as lane, 0 as record_time, 0 as tries",
     "due_at, position"},
    {"retries", "retry queue", "consumer",
     "record_offset as number, due_at as time_ms, {topic} as lane_topic, \"partition\" as part, lane, record_time, "
     "attempts + waits as tries",
     "consumer, topic, lane, era, record_offset, record_time, \"partition\""},
    {"task_outbox", "task outbox", "queue", "position, created_at, claims, id, content_type, headers, body",
     "position"},
}};

const WaitingTable& table_of(WaitingPlace place) { return kWaitingTables.at(std::to_underlying(place)); }

struct WaitingRow {
  std::string label;
  std::int64_t number = 0;
  std::optional<std::int64_t> time_ms;
  std::string lane_topic;
  std::int64_t part = 0;
  std::int64_t lane = 0;
  std::int64_t record_time = 0;
  std::int64_t tries = 0;
  sql::Blob record;
  sql::Blob task_id = {};
};
BOOST_DESCRIBE_STRUCT(WaitingRow, (), (label, number, time_ms, lane_topic, part, lane, record_time, tries, record))

/// As skerry/queue/outbox/task_outbox.cc writes it.
struct WaitingTaskRow {
  std::int64_t position = 0, created_at = 0, claims = 0;
  std::string label, content_type, headers;
  sql::Blob id, body;
};
BOOST_DESCRIBE_STRUCT(WaitingTaskRow, (), (position, created_at, claims, label, content_type, headers, id, body))

WaitingRow waiting_row_of(WaitingTaskRow task) {
  constexpr const char* kCorruptRecord = "\xff";
  WaitingRow row{.label = task.label,
                 .number = task.position,
                 .time_ms = task.created_at,
                 .tries = task.claims,
                 .record = sql::Blob{kCorruptRecord},
                 .task_id = task.id};
  const auto headers = parse_json<std::map<std::string, std::string>>(task.headers);
  if (!headers) return row;
  kafka::Record record{.topic = task.label, .key = task.id.bytes, .value = std::move(task.body.bytes)};
  record.headers.push_back({"content-type", task.content_type});
  for (const auto& [name, value] : *headers) record.headers.push_back({name, value});
  row.record.bytes = store_record(record);
  return row;
}

struct RowCondition {
  std::string text = " where 1 = 1";
  std::vector<sql::Value> arguments = {};

  template <class T>
  void add(std::string_view column, T value) {
    text += fmt::format(" and {} = ?", column);
    arguments.push_back(sql::values(std::move(value)).front());
  }
};

// A group's name may have colons, so the ID is read from its end.
std::optional<RowCondition> retry_id_condition(std::string_view id) {
  RowCondition condition;
  for (const std::string_view column : {"record_time", "record_offset", "\"partition\"", "topic"}) {
    const std::size_t colon = id.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    const std::string_view field = id.substr(colon + 1);
    id = id.substr(0, colon);
    if (column == "topic") {
      condition.add(column, std::string(field));
    } else if (const auto number = parse_number(field)) {
      condition.add(column, *number);
    } else {
      return std::nullopt;
    }
  }
  condition.add("consumer", std::string(id));
  return condition;
}

Result<RowCondition> id_condition(WaitingPlace place, std::string_view id) {
  const std::string_view prefix = place == WaitingPlace::kTasks ? kWaitingTaskPrefix : "";
  if (place == WaitingPlace::kRetries) {
    if (std::optional<RowCondition> condition = retry_id_condition(id)) return *std::move(condition);
  } else if (const auto position = parse_number(id.starts_with(prefix) ? id.substr(prefix.size()) : "")) {
    RowCondition condition;
    condition.add("position", *position);
    return condition;
  }
  return fail(Error::invalid_argument("expected an ID as the list shows it, got \"{}\"", id));
}

Result<RowCondition> filter_condition(WaitingPlace place, const WaitingFilter& filter) {
  const char* unknown = nullptr;
  if (!filter.topic.empty() && place == WaitingPlace::kOutbox) unknown = "topic";
  if (!filter.name.empty() && place != WaitingPlace::kScheduled) unknown = "name";
  if (!filter.group.empty() && place != WaitingPlace::kRetries) unknown = "group";
  if (!filter.key.empty() && place != WaitingPlace::kRetries) unknown = "key";
  if (unknown != nullptr) {
    return fail(Error::invalid_argument("the {} cannot be filtered by {}", table_of(place).title, unknown));
  }
  RowCondition condition;
  if (!filter.topic.empty()) condition.add(place == WaitingPlace::kTasks ? "queue" : "topic", filter.topic);
  if (!filter.name.empty()) condition.add("name", filter.name);
  if (!filter.group.empty()) condition.add("consumer", filter.group);
  if (!filter.key.empty()) condition.add("lane", retry_lane({.topic = {}, .key = filter.key}));
  return condition;
}

Task<> require_place(sql::Database& database, WaitingPlace place) {
  const bool exists = co_await has_table(database, table_of(place).name());
  if (exists) co_return;
  co_await Error::not_found("the database has no {}: check the names of the service and the database",
                            table_of(place).title);
}

Task<std::vector<WaitingRow>> waiting_rows(sql::Executor& executor, WaitingPlace place, RowCondition condition,
                                           std::int64_t limit) {
  // MySQL stores indexed names as bytes.
  const auto text = [&executor](const char* column) {
    return executor.engine() == sql::Engine::kMysql ? fmt::format("cast({} as char)", column) : std::string(column);
  };
  const WaitingTable& table = table_of(place);
  const std::string columns = fmt::format(fmt::runtime(table.columns), fmt::arg("topic", text("topic")));
  const bool has_records = place != WaitingPlace::kTasks;
  const std::string query =
      fmt::format("select {} as label, {}{} from {}{} order by {} limit {}", text(table.name_column), columns,
                  has_records ? ", record" : "", table.name(), condition.text, table.order, limit);
  if (has_records) co_return co_await executor.query<WaitingRow>(query, std::move(condition.arguments));
  std::vector<WaitingTaskRow> tasks = co_await executor.query<WaitingTaskRow>(query, std::move(condition.arguments));
  std::vector<WaitingRow> rows;
  for (WaitingTaskRow& task : tasks) rows.push_back(waiting_row_of(std::move(task)));
  co_return rows;
}

Task<WaitingRow> waiting_row(sql::Database& database, WaitingPlace place, std::string id) {
  RowCondition condition = co_await id_condition(place, id);
  co_await require_place(database, place);
  std::vector<WaitingRow> rows = co_await waiting_rows(database, place, std::move(condition), 1);
  if (!rows.empty()) co_return std::move(rows.front());
  co_return Error::not_found("there is no {} {} in the {}; it may have left meanwhile", waiting_noun(place), id,
                             table_of(place).title);
}

WaitingEvent waiting_event_of(WaitingPlace place, const WaitingRow& row) {
  WaitingEvent event{.id = std::to_string(row.number),
                     .time_ms = row.time_ms,
                     .name = row.label,
                     .attempts = row.tries,
                     .stored = base64_encode(row.record.bytes)};
  if (place == WaitingPlace::kRetries) {
    event.id = fmt::format("{}:{}:{}:{}:{}", row.label, row.lane_topic, row.part, row.number, row.record_time);
  }
  if (place == WaitingPlace::kTasks) event.id.insert(0, kWaitingTaskPrefix);
  if (const Result<kafka::Record> record = load_record(row.record.bytes)) event.bytes = record->size_bytes();
  return event;
}

// The row's lane within its partition.
RowCondition lane_condition(const WaitingRow& row) {
  RowCondition condition;
  condition.add("consumer", row.label);
  condition.add("topic", row.lane_topic);
  condition.add("\"partition\"", row.part);
  condition.add("lane", row.lane);
  return condition;
}

// Matches the row only as it was read: publishing under its name replaces a scheduled event in place.
RowCondition row_condition(WaitingPlace place, const WaitingRow& row) {
  RowCondition condition;
  if (place == WaitingPlace::kRetries) {
    condition = lane_condition(row);
    condition.add("record_offset", row.number);
    condition.add("record_time", row.record_time);
  } else if (place == WaitingPlace::kTasks) {
    condition.add("position", row.number);
    condition.add("id", row.task_id);
  } else {
    condition.add("position", row.number);
    condition.add("record", row.record);
  }
  return condition;
}

Task<> change_row(sql::Executor& executor, std::string statement, RowCondition row) {
  const std::int64_t changed = co_await executor.execute(statement + row.text, std::move(row.arguments));
  if (changed == 0) co_await Error::not_found("the event has left or changed meanwhile; list the events again");
}

// Keeps the invariant of RetryQueue, without needing the record, which may be corrupt.
Task<> discard_retry(sql::Transaction& tx, WaitingRow row) {
  co_await change_row(tx, "delete from skerry_retries", row_condition(WaitingPlace::kRetries, row));
  const std::vector<WaitingRow> first = co_await waiting_rows(tx, WaitingPlace::kRetries, lane_condition(row), 1);
  if (first.empty() || first.front().time_ms) co_return;
  co_await change_row(tx, "update skerry_retries set due_at = 0", row_condition(WaitingPlace::kRetries, first.front()));
}

// No worker will release the task's unique key. A corrupt row does not tell its key, which is then found by the id.
Task<> discard_waiting_task(sql::Transaction& tx, WaitingRow row) {
  RowCondition task = row_condition(WaitingPlace::kTasks, row);
  const std::int64_t deleted =
      co_await tx.execute("delete from skerry_task_outbox" + task.text, std::move(task.arguments));
  if (deleted == 0) co_await Error::not_found("the task has left meanwhile; list the tasks again");
  RowCondition key;
  key.add("queue", row.label);
  key.add("task", row.task_id);
  if (const Result<kafka::Record> record = load_record(row.record.bytes)) {
    const std::string* name = record->header("skerry-unique-key");
    if (name == nullptr) co_return;
    key.add("name", sql::Blob{*name});
  }
  co_await tx.execute("delete from skerry_task_keys" + key.text, std::move(key.arguments));
}

// For the retry queue and for tasks. Returns the number of rows.
Task<std::int64_t> end_retry_delays(sql::Database& database, WaitingPlace place, RowCondition rows) {
  sql::Statement update{
      place == WaitingPlace::kTasks
          ? fmt::format("update skerry_task_outbox set hidden_until = 0{} and hidden_until > 0", rows.text)
          : fmt::format("update skerry_retries set due_at = 0{} and due_at is not null", rows.text),
      std::move(rows.arguments)};
  // Above read committed, it would keep conflicting with the retries that are running.
  const sql::StatementResult result = co_await durable::run_apart(database, std::move(update));
  co_return result.changes;
}

// With a time in the future, the event would make the next ones stale for subscribers that order by time.
Task<> make_due(sql::Database& database, WaitingRow& row) {
  const std::int64_t now = co_await sql::internal::DatabaseClock::read(database);
  if (row.time_ms <= now) co_return;
  kafka::Record record = co_await load_record(row.record.bytes);
  for (kafka::Header& header : record.headers) {
    const std::optional<Time> time = header.name == "ce_time" ? parse_time(header.value) : std::nullopt;
    if (time && std::chrono::ceil<std::chrono::milliseconds>(time->time_since_epoch()).count() == row.time_ms) {
      header.value = format_time(Time(std::chrono::milliseconds(now)));
    }
  }
  RowCondition condition = row_condition(WaitingPlace::kScheduled, row);
  row.time_ms = now;
  row.record = sql::Blob{store_record(record)};
  const std::vector<sql::Value> changes = sql::values(now, row.record);
  condition.arguments.insert(condition.arguments.begin(), changes.begin(), changes.end());
  co_await change_row(database, "update skerry_scheduled set due_at = ?, record = ?", std::move(condition));
}

Task<> retry_outbox(sql::Database& database) {
  const bool requested = co_await request_outbox_retry(database);
  if (requested) co_return;
  co_await Error::failed_precondition("the service's version of Skerry cannot retry on request; restart it instead");
}

}  // namespace

std::string place_name(WaitingPlace place) { return table_of(place).place; }

Result<> check_waiting_id(WaitingPlace place, std::string_view id) {
  if (Result<RowCondition> condition = id_condition(place, id); !condition) return fail(std::move(condition));
  return {};
}

std::optional<kafka::Record> WaitingEvent::record() const {
  Result<kafka::Record> loaded = load_record(base64_decode(stored).value_or(""));
  if (!loaded) return std::nullopt;
  return *std::move(loaded);
}

void WaitingEvent::omit_value() {
  std::optional<kafka::Record> rest = record();
  if (!rest) return;
  rest->value.reset();
  stored = base64_encode(store_record(*rest));
  value_omitted = true;
}

Task<std::int64_t> WaitingEvents::count() const {
  const std::string table = table_of(place_).name();
  const bool exists = co_await has_table(database_, table);
  if (!exists) co_return std::int64_t{0};
  co_return co_await database_.exactly_one<std::int64_t>("select count(*) from " + table);
}

Task<WaitingPage> WaitingEvents::list(WaitingFilter filter) const {
  if (filter.limit < 1 || filter.limit > kMaxListedWaitingEvents) {
    co_return Error::invalid_argument("limit: expected 1 to {}", kMaxListedWaitingEvents);
  }
  RowCondition condition = co_await filter_condition(place_, filter);
  co_await require_place(database_, place_);
  std::vector<WaitingRow> rows = co_await waiting_rows(database_, place_, std::move(condition), filter.limit + 1);
  WaitingPage page{.events = {}, .more = std::ssize(rows) > filter.limit};
  if (page.more) rows.pop_back();
  for (WaitingRow& row : rows) page.events.push_back(waiting_event_of(place_, std::exchange(row, {})));
  co_return page;
}

Task<WaitingEvent> WaitingEvents::show(std::string id) const {
  const WaitingRow row = co_await waiting_row(database_, place_, std::move(id));
  co_return waiting_event_of(place_, row);
}

Task<WaitingEvent> WaitingEvents::discard(std::string id) const {
  const WaitingRow row = co_await waiting_row(database_, place_, std::move(id));
  if (place_ == WaitingPlace::kRetries) {
    co_await database_.transaction(retry_lane_lock(row.lane),
                                   [&row](sql::Transaction& tx) { return discard_retry(tx, row); });
  } else if (place_ == WaitingPlace::kTasks) {
    co_await database_.transaction(durable::apart(),
                                   [&row](sql::Transaction& tx) { return discard_waiting_task(tx, row); });
  } else {
    co_await change_row(database_, "delete from " + table_of(place_).name(), row_condition(place_, row));
  }
  // If this fails, the key goes on at the relay's next retry.
  if (place_ == WaitingPlace::kOutbox) (void)co_await request_outbox_retry(database_).result();
  co_return waiting_event_of(place_, row);
}

Task<WaitingEvent> WaitingEvents::send(std::string id) const {
  WaitingRow row = co_await waiting_row(database_, place_, id);
  if (!load_record(row.record.bytes)) {
    co_return Error::failed_precondition("the {} {} is corrupt; discard it", waiting_noun(place_), id);
  }
  if (!row.time_ms) {
    co_return Error::failed_precondition("{} waits behind an earlier event of its key; send or discard that one", id);
  }
  if (place_ == WaitingPlace::kOutbox) {
    co_await retry_outbox(database_);
  } else if (place_ == WaitingPlace::kScheduled) {
    co_await make_due(database_, row);
  } else if (place_ == WaitingPlace::kTasks) {
    co_await end_retry_delays(database_, place_, row_condition(place_, row));
  } else {
    co_await change_row(database_, "update skerry_retries set due_at = 0", row_condition(place_, row));
    row.time_ms = 0;
  }
  co_return waiting_event_of(place_, row);
}

Task<std::int64_t> WaitingEvents::send_all(WaitingFilter filter) const {
  if (place_ == WaitingPlace::kScheduled) co_return Error::invalid_argument("scheduled events are sent only by ID");
  RowCondition condition = co_await filter_condition(place_, filter);
  co_await require_place(database_, place_);
  if (place_ == WaitingPlace::kOutbox) {
    const std::int64_t events = co_await count();
    co_await retry_outbox(database_);
    co_return events;
  }
  co_return co_await end_retry_delays(database_, place_, std::move(condition));
}

}  // namespace skerry::events::internal
