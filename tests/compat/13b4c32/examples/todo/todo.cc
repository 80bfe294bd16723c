// SPDX-License-Identifier: Apache-2.0
#include "examples/todo/todo.h"

#include "skerry/base/ids.h"
#include "skerry/events/service_bus.h"
#include "skerry/sql/database.h"

using namespace skerry;

namespace {

struct TodoPath {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(TodoPath, (), (id))

}  // namespace

void set_up_todo(Service& app) {
  sql::Database& db = app.database(
      {"create table todos (id text primary key, owner text not null, title text not null, done boolean not null)"});
  app.routes().reject_unknown_fields();

  app.post("/todos", [&db](http::FromJson<Todo> todo) -> Task<Todo> {
    co_return *co_await db.one<Todo>("insert into todos values (?, ?, ?, false) returning *", time_ordered_id(),
                                     todo->owner, todo->title);
  });
  app.get("/todos", [&db] { return db.query<Todo>("select * from todos order by id desc limit 100"); });
  app.get("/todos/{id}", [&db](http::FromPath<TodoPath> path) -> Task<Todo> {
    std::optional<Todo> todo = co_await db.one<Todo>("select * from todos where id = ?", path->id);
    if (!todo) co_return Error::not_found("no todo {}", path->id);
    co_return *todo;
  });

  app.post("/todos/{id}/complete", [&app, &db](http::FromPath<TodoPath> path) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      std::optional<Todo> todo =
          co_await tx.one<Todo>("update todos set done = true where id = ? and not done returning *", path->id);
      if (!todo) co_await Error::not_found("no open todo {}", path->id);
      co_await app.publish(tx, "todos", TodoCompleted{todo->owner, todo->title}, todo->id);
    });
  });
}
