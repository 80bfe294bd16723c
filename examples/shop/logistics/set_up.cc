// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/logistics/logistics.h"
#include "examples/shop/logistics/logistics_commands.h"
#include "examples/shop/seed.h"
#include "examples/shop/take_part.h"
#include "examples/shop/topic_names.h"

#include "skerry/http/compress.h"
#include "skerry/service/service.h"

namespace shop {

void set_up_logistics(skerry::Service& app) {
  namespace http = skerry::http;

  auto config = app.config<LogisticsConfig>({.group = "shop"});
  auto store = std::make_shared<ShipmentStore>(app.database(ShipmentStore::migrations()));
  app.on_start([store] { return store->seed(data_folder() / "addresses.jsonl"); });
  const Topics topics;
  auto participant = take_part(app, {.commands = topics.logistics_commands, .answers = topics.logistics});
  handle_logistics_commands(*participant, config);

  auto logistics = std::make_shared<Logistics>(store, config, participant);
  app.serve<LogisticsService>(logistics);
  app.routes().use(http::decompress(kMaxShipmentBytes));
  app.post("/api/shipments", [logistics](http::Request request) { return logistics->post(std::move(request)); });
  app.get("/api/shipments/{order_id}",
          [logistics](http::Request request) { return logistics->get(std::move(request)); });
}

}  // namespace shop
