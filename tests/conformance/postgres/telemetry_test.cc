// SPDX-License-Identifier: Apache-2.0
//
// The metrics and spans of a pool on a real server.
#include "skerry/telemetry/telemetry.h"

#include "tests/conformance/postgres/fixture.h"

#include "skerry/async/timeout.h"

namespace skerry::sql {
namespace {

class PostgresTelemetry : public PostgresTest {};

TEST_F(PostgresTelemetry, metrics_add_up_the_open_pools) {
  telemetry::Telemetry recorder;
  const auto shows = [&](const char* name, int value, const char* role = "primary") {
    return recorder.metrics().text().contains(fmt::format("skerry_sql_{}{{role=\"{}\"}} {}\n", name, role, value));
  };
  std::unique_ptr<Database> db;
  std::unique_ptr<Database> other;
  run_all(1, [&]() -> Task<> {
    const telemetry::AttachTelemetry attached(recorder);
    db = co_await Database::open({.url = url_, .postgres = {.max_connections = 1, .acquire_timeout = 1h}});
    other = co_await Database::open({.url = url_, .postgres = {.max_connections = 3, .replica_url = url_}});
  });
  ASSERT_TRUE(other);
  EXPECT_TRUE(shows("max_connections", 4) && shows("connections", 2) && shows("idle_connections", 2));
  EXPECT_TRUE(shows("max_connections", 3, "replica") && shows("connections", 0, "replica"));
  other.reset();
  EXPECT_TRUE(shows("max_connections", 1) && shows("connections", 1) && shows("idle_connections", 1));

  Event release;
  const auto hold = [&] { return db->transaction([&](Transaction&) -> Task<> { co_await release.wait(); }); };
  auto first = start(hold());
  auto second = start(hold());
  wait_until([&] { return shows("idle_connections", 0) && shows("waiting_calls", 1); });
  release.set();
  EXPECT_TRUE(first.get());
  EXPECT_TRUE(second.get());
  expect_error(Code::kAborted, db->batch({.attempts = 3}, {{"do $$ begin raise serialization_failure; end $$"}}));
  EXPECT_TRUE(shows("idle_connections", 1) && shows("waiting_calls", 0) && shows("retries_total", 2));
}

Task<> update_in_vain(Database& db, telemetry::Telemetry& recorder) {
  const telemetry::AttachTelemetry attached(recorder);
  const auto request = telemetry::Span::start("request");
  EXPECT_FALSE(co_await with_timeout(1s, db.execute("update t set v = 2 where k = 'held'")).result());
}

TEST_F(PostgresTelemetry, spans_show_waits_for_a_row_lock_and_for_a_connection) {
  Database& db = open();
  telemetry::Telemetry recorder;
  recorder.spans().open();
  run_all(1, [&]() -> Task<> {
    const auto small = co_await Database::open({.url = url_, .postgres = {.max_connections = 1}});
    co_await db.execute("insert into t values ('held', 0)");
    co_await small->transaction([&](Transaction&) { return update_in_vain(*small, recorder); });
    co_await db.transaction([&](Transaction& tx) -> Task<> {
      co_await tx.execute("update t set v = 1 where k = 'held'");
      co_await update_in_vain(*small, recorder);
    });
  });
  std::string all;
  for (const auto& span : recorder.spans().drain(10)) all += fmt::format("[{}] {} ", span->name, span->status.message);
  EXPECT_TRUE(all.contains("[wait for a database connection] DEADLINE_EXCEEDED: all connections of the pool")) << all;
  EXPECT_TRUE(all.contains("[UPDATE t] DEADLINE_EXCEEDED: the statement was slow, or waited for a lock")) << all;
}

TEST_F(PostgresTelemetry, spans_name_the_operation_and_table_but_no_value) {
  Database& db = open();
  telemetry::Telemetry recorder;
  recorder.spans().open();
  run_all(1, [&]() -> Task<> {
    const telemetry::AttachTelemetry attached(recorder);
    co_await db.query("select 'outside any trace'");
    const auto request = telemetry::Span::start("request");
    co_await db.query("select v from t where k = 'secret' or k = ?", "secret");
    (void)co_await db.execute("insert into t values ('a', 'secret')").result();
  });
  const auto spans = recorder.spans().drain(10);
  ASSERT_EQ(spans.size(), 3U);
  std::string all;
  for (const auto& span : spans) {
    all += fmt::format("[{}] {} ", span->name, span->status.message);
    for (const auto& [key, value] : span->attributes) {
      if (const auto* text = std::get_if<std::string>(&value)) all += fmt::format("{}={} ", key, *text);
    }
  }
  for (const char* part :
       {"[SELECT t]", "[INSERT t]", "db.operation.name=SELECT", "db.collection.name=t ", "status_code=22P02"}) {
    EXPECT_TRUE(all.contains(part)) << part << " in " << all;
  }
  EXPECT_FALSE(all.contains("secret")) << all;
}

}  // namespace
}  // namespace skerry::sql
