#include "service.h"

#include "events/my_events.h"
#include "skerry/events/service_bus.h"
#include "skerry/sql/database.h"

using namespace skerry;
using namespace my_events_events;

void set_up(Service& app) {
  // To change the schema, append a script to this list.
  sql::Database& db = app.database({"create table notes (text text not null)"});

  app.post("/notes", [&app](http::FromJson<NoteSubmitted> note) { return app.publish(kNotesTopic, *note); });

  // The transaction makes each event take effect once, even if it is delivered twice.
  app.subscribe<NoteSubmitted>(kNotesTopic, [](NoteSubmitted note, sql::Transaction& tx) -> Task<> {  // NOLINT
    co_await tx.execute("insert into notes values (?)", note.text);
  });

  app.get("/notes", [&db] { return db.query<std::string>("select text from notes order by text limit 100"); });
}
