// SPDX-License-Identifier: Apache-2.0
//
// A service that is as good or as bad as the variable MOOD says, for release_test.py and verdict_test.py. With
// LISTENS, it only consumes the events that the other instances publish.
#include <atomic>
#include <cstdlib>

#include "skerry/async/sleep.h"
#include "skerry/events/service_bus.h"
#include "skerry/process/options.h"
#include "skerry/service/service.h"

using namespace skerry;
using namespace std::chrono_literals;

struct Note {
  std::string key;
};
BOOST_DESCRIBE_STRUCT(Note, (), (key))

namespace {

Task<> act(std::string mood) {
  static std::atomic<int> calls = 0;
  if (mood == "crashing" && ++calls == 5) std::_Exit(7);
  if (mood == "failing") co_await Error::internal("not today");
  if (mood == "slow") co_await sleep(1100ms);
  if (mood == "hanging") co_await sleep(1h);
}

}  // namespace

int main(int argc, char** argv) {
  const bool listens = process_variable("LISTENS").has_value();
  Service app(listens ? "listener" : "moody", argc, argv);
  const std::string mood = process_variable("MOOD").value_or("original");
  std::vector<sql::Migration> migrations{{1, "seen", "create table seen (key text not null, mood text not null)"}};
  if (mood == "migrating") migrations.push_back({2, "more", "create table more (n integer)"});
  if (mood == "misspelt") migrations.push_back({3, "typo", "create tabel less (n integer)"});
  if (mood == "endless") {
    migrations.push_back(
        {4, "count",
         "create table c as with recursive r(n) as (select 1 union all select 1 from r) select max(n) from r"});
  }
  if (mood == "breaking") migrations.push_back({5, "break", "alter table seen rename to gone"});
  if (mood == "repairing") migrations.push_back({6, "repair", "alter table gone rename to seen"});
  if (mood == "later") migrations.push_back({7, "later", "create table later (n integer)"});
  sql::Database& db = app.database(std::move(migrations));
  if (listens && mood == "deaf") return app.run();
  if (listens) {
    app.subscribe<Note>("notes", [mood](Note note, events::EventContext, sql::Transaction& tx) -> Task<> {
      co_await act(mood);
      co_await tx.execute("insert into seen values (?, ?)", note.key, mood);
    });
    return app.run();
  }
  app.get("/moody", [mood](http::Request) -> Task<http::Response> {
    co_await act(mood);
    co_return http::text(mood);
  });
  if (mood != "forgetful") {
    app.get("/moody/checkout", [mood, &db](http::Request) -> Task<http::Response> {
      if (mood == "careless") co_await Error::internal("no change");
      if (mood == "refusing") co_return http::Response(403);
      (void)co_await db.query("select count(*) from seen");
      co_return http::text(mood);
    });
  }
  app.post("/moody", [&app, &db](http::FromJson<Note> note) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) { return app.publish(tx, "notes", *note, note->key); });
  });
  return app.run();
}
