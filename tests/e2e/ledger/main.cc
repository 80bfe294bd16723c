// SPDX-License-Identifier: Apache-2.0
//
// A service for the tests of scheduled events, the retry queue, replays and schemas. It subscribes to its own entries,
// and publishes each one that it books to TOPIC.booked.
//
//   PUT    /api/health                "well"; "ill" refuses all entries; "down" makes those of the key "stuck" wait
//   POST   /api/entries/{key}/{text}  publishes an entry, after ?delay=MILLISECONDS if given
//   DELETE /api/entries/{text}        cancels a delayed entry
//   POST   /api/numbers               publishes an entry whose text has become a number
//   GET    /api/events                the texts that were booked, in their order
#include <atomic>

#include "tests/e2e/ledger/entry.h"

#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"

namespace {

using namespace skerry;
using ledger::Entry;

struct NumberEntry {
  int text = 0;
  static constexpr std::string_view kEventType = "Entry";
};
BOOST_DESCRIBE_STRUCT(NumberEntry, (), (text))

}  // namespace

int main(int argc, char** argv) {
  Service app("ledger", argc, argv);
  const std::string topic = app.flag("--topic", "ledger", "The topic, which is also the name of the group");
  const bool again = app.flag("--handle-again", false, "Handle the events of a replay again");
  sql::Database& db = app.database({"create table booked (n integer primary key, text text not null)"});
  std::atomic<bool> ill = false;
  std::atomic<bool> down = false;

  const std::string instance = app.flag("--static-member", "", "A name for static membership", "LEDGER_STATIC_MEMBER");
  if (!instance.empty()) {
    app.events()->options().group_instance_id = instance;
    app.events()->options().session_timeout = std::chrono::minutes(10);
  }
  app.events()->use_topics({topic + ".booked"});
  app.events()->subscribe<Entry>(
      topic, topic,
      [&](Entry entry, events::EventContext context, sql::Transaction& tx) -> Task<> {
        if (ill) co_await Error::invalid_argument("the ledger is ill");
        if (down && context.key() == "stuck") co_await Error::unavailable("the archive is down");
        co_await tx.execute("insert into booked (text) values (?)", (context.is_replay() ? "again " : "") + entry.text);
        co_await app.publish(tx, topic + ".booked", entry, context.key());
      },
      {.retry = {.max = std::chrono::milliseconds(500)},
       .retry_queue = true,
       .on_replay = again ? events::OnReplay::kHandleAgain : events::OnReplay::kSkipHandled});

  const std::string parting = app.flag("--parting", "", "An entry to schedule while stopping", "LEDGER_PARTING");
  app.on_stop([&]() -> Task<> {
    if (parting.empty() || co_await db.one("select 1 from booked")) co_return;
    co_await db.transaction([&](sql::Transaction& tx) {
      return app.publish(tx, topic, Entry{parting}, "key", {.delay = std::chrono::milliseconds(1)});
    });
  });

  app.put("/api/health", [&](http::Request request) -> Task<http::Response> {
    const std::string health = co_await request.body.read_all(100);
    ill = health == "ill";
    down = health == "down";
    co_return http::text(health);
  });
  app.post("/api/entries/{key}/{text}", [&](http::Request request) -> Task<http::Response> {
    const Entry entry{request.param("text")};
    events::PublishOptions options;
    if (const auto delay = co_await request.query_param("delay")) {
      options = {.delay = std::chrono::milliseconds(std::stoi(*delay)), .schedule_name = entry.text};
    }
    co_await db.transaction(
        [&](sql::Transaction& tx) { return app.publish(tx, topic, entry, request.param("key"), options); });
    co_return http::text("published");
  });
  app.del("/api/entries/{text}", [&](http::Request request) -> Task<http::Response> {
    const bool cancelled =
        co_await db.transaction([&](sql::Transaction& tx) { return app.events()->cancel(tx, request.param("text")); });
    co_return http::text(cancelled ? "cancelled" : "too late");
  });
  app.post("/api/numbers", [&](http::Request) -> Task<http::Response> {
    co_await db.transaction([&](sql::Transaction& tx) { return app.publish(tx, topic, NumberEntry{1}); });
    co_return http::text("published");
  });
  app.get("/api/events", [&](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await db.query<std::string>("select text from booked order by n")));
  });
  return app.run();
}
