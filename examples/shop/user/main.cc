// SPDX-License-Identifier: Apache-2.0
//
// The program `shop-user`.
#include "examples/shop/seed.h"
#include "examples/shop/user/sign_in.h"
#include "examples/shop/user/user_changes.h"
#include "examples/shop/user/users.h"

#include "skerry/http/compress.h"
#include "skerry/process/options.h"
#include "skerry/service/service.h"

int main(int argc, char** argv) {
  using skerry::Task;
  namespace http = skerry::http;

  skerry::Service app("user", argc, argv);
  auto config = app.config<shop::ServiceConfig>({.group = "shop"});
  auto store = std::make_shared<shop::UserStore>(app.database(shop::UserStore::migrations()));
  auto changes = std::make_shared<shop::UserChanges>(store, app.events());
  app.on_start([store, changes]() -> Task<> {
    co_await store->seed(shop::data_folder() / "users.jsonl");
    co_await changes->publish_all();
  });

  app.serve<shop::UserService>(std::make_shared<shop::Users>(store, config));
  app.routes().use(http::decompress(shop::kMaxUserBytes));
  app.put("/api/users/{id}", [changes](http::Request request) { return shop::put_user(changes, std::move(request)); });

  // Only secured.yaml sets this variable.
  if (const auto admin_password = skerry::process_variable("SHOP_ADMIN_PASSWORD")) {
    auto sign_in = std::make_shared<shop::SignIn>(store);
    app.on_start([sign_in, admin_password] { return sign_in->open(*admin_password); });
    app.post("/api/login", [sign_in](http::Request request) { return sign_in->log_in(std::move(request)); });
    app.put("/api/users/{id}/password",
            [sign_in](http::Request request) { return sign_in->set_password(std::move(request)); });
    app.get("/.well-known/jwks.json", [sign_in] { return sign_in->public_keys(); });
  }
  return app.run();
}
