// SPDX-License-Identifier: Apache-2.0
//
// The service that wrote this release's data: migration files, idempotency keys and jobs.
#include "migrations.h"
#include "skerry/idempotency/idempotent.h"
#include "skerry/schedule/job.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

using namespace skerry;

struct Ticket {
  std::string title;
};
BOOST_DESCRIBE_STRUCT(Ticket, (), (title))

int main(int argc, char** argv) {
  Service app("desk", argc, argv);
  sql::Database& db = app.database(migrations());

  const auto add = [&db](http::FromJson<Ticket> ticket) -> Task<std::vector<int>> {
    if (ticket->title.empty()) co_await Error::unavailable("the printer is out of paper");
    co_await db.execute("insert into tickets (title) values (?)", ticket->title);
    co_return co_await db.query<int>("select id from tickets order by id");
  };
  const auto office = [](const http::Request&) { return std::string("office"); };
  app.post("/tickets", add, {http::idempotent(db, {.scope = office})});
  app.get("/tickets", [&db] { return db.query<std::string>("select title || ' ' || state from tickets order by id"); });

  // Next in 2044, so these jobs run only on request.
  constexpr const char* kSeldom = "0 7 * FEB MON#5";
  app.schedule("sweep", kSeldom, [](schedule::Run) -> Task<> { co_return; });
  app.schedule("digest", kSeldom,
               [](schedule::Run) -> Task<> { co_await Error::unavailable("the mail server is down"); });
  return app.run();
}
