// SPDX-License-Identifier: Apache-2.0
//
// A service that reads its migrations from a folder and handles its own events, for db_test.py.
#include <string>

#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"

using namespace skerry;

struct Note {
  std::string body;
};
BOOST_DESCRIBE_STRUCT(Note, (), (body))

int main(int argc, char** argv) {
  Service app("notes", argc, argv);
  sql::Database& db = app.database(sql::MigrationSet::from_folder("migrations"));
  app.get("/notes", [&db](const http::Request&) { return db.query<std::string>("select body from notes"); });
  app.post("/notes", [&app, &db](http::FromJson<Note> note) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) { return app.publish(tx, "notes", *note); });
  });
  app.subscribe<Note>("notes", [](Note note, sql::Transaction& tx) -> Task<> {
    co_await tx.execute("insert into notes (body) values (?)", note.body);
  });
  return app.run();
}
