// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-user`.
#include "examples/shop/seed.h"
#include "examples/shop/user/user_changes.h"
#include "examples/shop/user/users.h"

#include "skerry/http/compress.h"
#include "skerry/service/service.h"

int main(int argc, char** argv) {
  using skerry::Task;
  namespace http = skerry::http;

  skerry::Service app("user", argc, argv);
  auto config = app.config<shop::ServiceConfig>({.group = "shop"});
  skerry::sql::Database& database = app.database();
  auto store = std::make_shared<shop::UserStore>();
  auto events = std::make_shared<shop::ServiceEvents>(app.name());
  auto changes = std::make_shared<shop::UserChanges>(store, events);
  app.on_start([&app, &database, store, events, changes]() -> Task<> {
    co_await store->open(database, shop::data_folder() / "users.jsonl");
    co_await events->open(store->database(), app.kafka(), app.kafka_properties());
    co_await changes->publish_all();
  });

  app.serve<shop::UserService>(std::make_shared<shop::Users>(store, config));
  app.routes().use(http::decompress(shop::kMaxUserBytes));
  app.put("/api/users/{id}", [changes](http::Request request) { return shop::put_user(changes, std::move(request)); });
  app.background("events", [events] { return events->run(); });
  return app.run();
}
