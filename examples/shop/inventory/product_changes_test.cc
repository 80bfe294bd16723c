// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/inventory/product_changes.h"

#include <fstream>

#include "events.pb.h"
#include "examples/shop/inventory/product_cache.h"
#include "examples/shop/testing/events.h"

#include "skerry/redis/testing/server.h"

namespace shop {
namespace {

using skerry::Task;
using skerry::kafka::testing::Cluster;
namespace http = skerry::http;

struct OpenProducts {
  std::shared_ptr<InventoryStore> store;
  std::shared_ptr<skerry::events::ServiceBus> events;
  std::shared_ptr<ProductChanges> changes;
};

class ProductChangesTest : public ShopTest {
 protected:
  /// Same setup as a real instance. Without brokers, published events stay in the database.
  Task<OpenProducts> open_products(std::string brokers = "", std::string topic = Topics().products) {
    std::ofstream(folder() / "products.jsonl") << R"({"sku":"pear","name":"Pear","price_cents":30,"stock":7})" << "\n"
                                               << R"({"sku":"plum","name":"Plum","price_cents":40,"stock":8})" << "\n";
    const auto store =
        co_await open_sqlite_store<InventoryStore>(folder() / "inventory.db", folder() / "products.jsonl");
    OpenProducts products{.store = store, .events = std::make_shared<skerry::events::ServiceBus>("inventory")};
    products.changes = std::make_shared<ProductChanges>(products.store, products.events, std::move(topic));
    co_await products.events->open(&products.store->database(), std::move(brokers));
    co_await products.changes->publish_all();
    co_return products;
  }
  static Task<std::int64_t> waiting(OpenProducts products) {
    const skerry::events::OutboxBacklog backlog = co_await products.events->outbox().backlog();
    co_return backlog.events;
  }
  static http::Request put(std::string sku, std::string body) {
    return http_request("PUT", "/", std::move(body), {{"sku", std::move(sku)}});
  }
};

std::string product_text(const ProductChanged& product, const skerry::events::EventContext& context) {
  return fmt::format("{} {} {} {}", product.sku(), product.name(), product.price_cents(),
                     context.event().sequence.value_or(0));
}

TEST_F(ProductChangesTest, two_instances_publish_every_product_once) {
  run([this]() -> Task<> {
    const OpenProducts first = co_await open_products();
    const OpenProducts second = co_await open_products();
    const std::int64_t events = co_await waiting(second);
    EXPECT_EQ(events, 2);
  });
}

TEST_F(ProductChangesTest, the_caches_of_other_instances_return_the_new_price_and_stock_at_once) {
  const skerry::redis::TestServer redis;
  run([&]() -> Task<> {
    const OpenProducts writer = co_await open_products();
    const OpenProducts reader = co_await open_products();
    ProductCache in_memory(reader.store);
    ProductCache on_redis(reader.store);
    co_await on_redis.use_redis(redis.url());
    for (ProductCache* cache : {&in_memory, &on_redis}) {
      const ProductRow before = *co_await cache->product("pear");
      co_await writer.store->reserve(std::to_string(before.stock), {{"pear", 2}}, std::chrono::system_clock::now());
      EXPECT_EQ((co_await cache->product("pear"))->stock, before.stock - 2);
      co_await writer.changes->change("pear", {.price_cents = before.price_cents + 1});
      EXPECT_EQ((co_await cache->product("pear"))->price_cents, before.price_cents + 1);
    }
    EXPECT_EQ(redis.cli({"EXISTS", "cache:products:pear@3"}), "1");

    // A change that skips the version shows that the name comes from the cache.
    co_await in_memory.product("plum");
    co_await writer.store->database().execute("update products set name = 'Prune' where sku = 'plum'");
    EXPECT_EQ((co_await in_memory.product("plum"))->name, "Plum");
  });
}

TEST_F(ProductChangesTest, subscribers_receive_snapshot_then_versioned_changes) {
  run([this]() -> Task<> {
    Cluster cluster;
    const std::string topic = cluster.new_topic("products", 1);
    const OpenProducts products = co_await open_products(cluster.brokers(), topic);
    Listener listener;
    co_await listener.open(cluster.brokers());
    listener.hear<ProductChanged>(topic, product_text);
    const std::function<Task<>()> relay = [&products] { return products.events->run(); };
    const std::function<Task<>()> listen = [&listener] { return listener.run(); };
    co_await beside({relay, listen}, [&]() -> Task<> {
      co_await products.changes->change("pear", {.name = std::nullopt, .price_cents = 35});
      co_await products.changes->change("pear", {.name = "Conference", .price_cents = 36});
      co_await listener.until_heard(4);
      std::vector<std::string> heard = listener.heard();
      std::ranges::sort(heard);
      EXPECT_EQ(heard, (std::vector<std::string>{"pear Conference 36 3", "pear Pear 30 1", "pear Pear 35 2",
                                                 "plum Plum 40 1"}));
    });
  });
}

TEST_F(ProductChangesTest, put_returns_product_and_preserves_stock) {
  run([this]() -> Task<> {
    const OpenProducts products = co_await open_products();
    http::Response response = co_await put_product(products.changes, put("plum", R"({"price_cents":41})"));
    EXPECT_EQ(response.status, 200);
    const std::string body = co_await body_of(std::move(response));
    EXPECT_EQ(body, R"({"sku":"plum","name":"Plum","price_cents":41,"stock":8})");
  });
}

TEST_F(ProductChangesTest, invalid_change_is_rejected_and_not_published) {
  run([this]() -> Task<> {
    const OpenProducts products = co_await open_products();
    auto failure = [&products](const char* sku, std::string body) {
      return failure_of(put_product(products.changes, put(sku, std::move(body))));
    };
    const std::string unknown = co_await failure("quince", R"({"price_cents":1})");
    EXPECT_EQ(unknown, "NOT_FOUND: product quince not found");
    const std::string negative = co_await failure("pear", R"({"price_cents":-1})");
    EXPECT_EQ(negative, "INVALID_ARGUMENT: price_cents: expected 0 to 1000000000");
    const std::string nameless = co_await failure("pear", R"({"name":"","price_cents":1})");
    EXPECT_EQ(nameless, "INVALID_ARGUMENT: name: expected 1 to 500 bytes");
    const std::string priceless = co_await failure("pear", R"({"name":"Pear"})");
    EXPECT_TRUE(priceless.starts_with("INVALID_ARGUMENT: price_cents")) << priceless;
    const std::int64_t events = co_await waiting(products);
    EXPECT_EQ(events, 2);
  });
}

}  // namespace
}  // namespace shop
