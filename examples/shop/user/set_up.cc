// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/seed.h"
#include "examples/shop/user/sign_in.h"
#include "examples/shop/user/user_changes.h"
#include "examples/shop/user/users.h"

#include "skerry/http/compress.h"
#include "skerry/process/options.h"
#include "skerry/service/service.h"

namespace shop {

void set_up_user(skerry::Service& app) {
  using skerry::Task;
  namespace http = skerry::http;

  auto config = app.config<ServiceConfig>({.group = "shop"});
  auto store = std::make_shared<UserStore>(app.database(UserStore::migrations()));
  auto changes = std::make_shared<UserChanges>(store, app.events());
  app.on_start([store, changes]() -> Task<> {
    co_await store->seed(data_folder() / "users.jsonl");
    co_await changes->publish_all();
  });

  app.serve<UserService>(std::make_shared<Users>(store, config));
  app.routes().use(http::decompress(kMaxUserBytes));
  app.put("/api/users/{id}", [changes](http::Request request) { return put_user(changes, std::move(request)); });

  // Only secured.yaml sets this variable.
  if (const auto admin_password = skerry::process_variable("SHOP_ADMIN_PASSWORD")) {
    auto sign_in = std::make_shared<SignIn>(store);
    app.on_start([sign_in, admin_password] { return sign_in->open(*admin_password); });
    app.post("/api/login", [sign_in](http::Request request) { return sign_in->log_in(std::move(request)); });
    app.put("/api/users/{id}/password",
            [sign_in](http::Request request) { return sign_in->set_password(std::move(request)); });
    app.get("/.well-known/jwks.json", [sign_in] { return sign_in->public_keys(); });
  }
}

}  // namespace shop
