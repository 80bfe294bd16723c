// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/set_up.h"

#include "examples/shop/inventory/inventory_commands.h"
#include "examples/shop/inventory/inventory_routes.h"
#include "examples/shop/inventory/product_changes.h"
#include "examples/shop/seed.h"
#include "examples/shop/take_part.h"
#include "examples/shop/topic_names.h"

#include "skerry/base/clock.h"
#include "skerry/http/compress.h"
#include "skerry/service/service.h"

namespace shop {

void set_up_inventory(skerry::Service& app) {
  namespace http = skerry::http;

  auto config = app.config<ServiceConfig>({.group = "shop"});
  auto store = std::make_shared<InventoryStore>(app.database(InventoryStore::migrations()));
  app.on_start([store] { return store->seed(data_folder() / "products.jsonl"); });
  const Topics topics;
  auto participant = take_part(app, {.commands = topics.inventory_commands, .answers = topics.inventory});
  handle_inventory_commands(*participant, config);
  auto changes = std::make_shared<ProductChanges>(store, app.events());
  app.on_start([changes] { return changes->publish_all(); });

  auto inventory = std::make_shared<Inventory>(store, skerry::system_now, config);
  app.on_start([&app, inventory]() -> skerry::Task<> { co_await inventory->cache().use_redis(app.redis()); });
  app.serve<InventoryService>(inventory);
  app.get("/api/inventory/{sku}",
          [inventory](http::Request request) { return get_product(inventory, std::move(request)); });
  app.get("/api/products", [inventory](http::Request request) { return list_products(inventory, std::move(request)); });
  app.routes().use(http::decompress(kMaxProductBytes));
  app.put("/api/products/{sku}", [changes](http::Request request) { return put_product(changes, std::move(request)); });
  app.background("sweep of expired reservations", [inventory] { return inventory->sweep_expired(); });
}

}  // namespace shop
