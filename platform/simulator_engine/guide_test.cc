// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/simulation.md that the ticket sale does not have.
#include "skerry/service/api_client.h"
#include "skerry/simulator/explore.h"
#include "skerry/simulator/fault_point.h"
#include "skerry/sql/database.h"

namespace simulation_guide {
namespace {

using namespace skerry;

void set_up_pay(Service& app) {
  sql::Database& db = app.database({"create table charges (id text primary key)"});
  app.post("/v1/charges", [&db](http::Request request) -> Task<> {
    const std::string key(request.headers.get("idempotency-key").value_or(""));
    co_await db.execute("insert into charges values (?) on conflict do nothing", key);
  });
}

void set_up_shop(Service& app) {
  const ApiClient pay(app, "pay", {.url = "https://api.pay.example/v1", .key = ApiKey::bearer("key")});
  app.post("/orders", [pay](http::Request request) -> Task<> {
    // Always false in production.
    if (sim::fault_point("sold out")) co_await Error::failed_precondition("sold out");
    const std::string id(request.headers.get("x-order").value_or(""));
    const ApiCallOptions once{.headers = {{"Idempotency-Key", id}}};
    co_await pay.post("/charges", {}, once);
  });
}

TEST(SimulationGuide, a_confirmed_order_is_charged) {
  sim::System system({.gateway = "routes: [{path: /orders, service: shop, auth: main}]\n"
                                 "auth: {main: {jwt: {issuer: 'https://id.example', audience: shop}}}"});
  system.service("shop", set_up_shop);
  system.outside("https://api.pay.example", set_up_pay);  // a partner's API
  system.identity_provider("https://id.example");         // the issuer of your users' tokens

  std::vector<std::string> confirmed;  // what the users were told; each run gets its own copy
  system.users(3, [&](sim::World& world, int user) -> Task<> {
    const std::string id = std::to_string(user);
    const sim::Headers headers = world.sign_in({.subject = id}, "shop").with("x-order", id);
    const http::Response response = co_await world.post("/orders", "", headers);
    if (response.status == 204) confirmed.push_back(id);
  });
  system.eventually("each confirmed order is charged", [&](sim::World& world) {
    for (const std::string& id : confirmed) {
      EXPECT_EQ(world.number("api.pay.example", "select count(*) from charges where id = ?", id), 1);
    }
  });

  system.sometimes("shop: answered POST /orders: 409");  // the test fails if no run gets there
  const sim::Report report = sim::search(system, {.seeds = 40});
  EXPECT_TRUE(report.passed()) << report.text;
}

}  // namespace
}  // namespace simulation_guide
