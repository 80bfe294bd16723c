// SPDX-License-Identifier: Apache-2.0
#include "examples/mailer/mailer.h"

#include "examples/todo/todo.h"
#include "greeter.skerry.h"

#include "skerry/async/timeout.h"
#include "skerry/events/service_bus.h"
#include "skerry/sql/database.h"

using namespace skerry;
using namespace std::chrono_literals;

void set_up_mailer(Service& app) {
  sql::Database& db = app.database({"create table mails (event_id text primary key, body text not null)"});
  const auto greeter = app.client<tutorial::GreeterService>();

  app.subscribe<TodoCompleted>("todos", [&db, greeter](TodoCompleted todo, events::EventContext context) -> Task<> {
    tutorial::GreetRequest request;
    request.set_name(todo.owner);
    const tutorial::GreetResponse greeting = co_await with_timeout(5s, greeter->Greet(request));
    const std::string body = greeting.text() + " You have completed: " + todo.title;
    co_await db.execute("insert into mails values (?, ?) on conflict do nothing", context.event().id, body);
  });

  app.get("/mails", [&db] { return db.query<std::string>("select body from mails order by event_id desc limit 100"); });
}
