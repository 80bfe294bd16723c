// SPDX-License-Identifier: Apache-2.0
//
// The two services of bench_service in Skerry. SERVICE is `front` or `stock`; the rest are a service's usual options.
#include "catalogue.skerry.h"

#include "skerry/cache/cache.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

using namespace skerry;

namespace {

struct Id {
  std::int64_t id = 0;
};
BOOST_DESCRIBE_STRUCT(Id, (), (id))

struct Product {
  std::int64_t id = 0;
  std::string name;
  std::int32_t stock = 0;
};
BOOST_DESCRIBE_STRUCT(Product, (), (id, name, stock))

struct Order {
  std::int64_t product = 0;
  std::int32_t left = 0;
};
BOOST_DESCRIBE_STRUCT(Order, (), (product, left))

Task<Product> read_product(sql::Database* db, std::int64_t id) {
  return db->exactly_one<Product>("select id, name, stock from products where id = ?", id);
}

Task<Order> place_order(sql::Database* db, std::int64_t id) {
  return db->transaction([id](sql::Transaction& tx) -> Task<Order> {
    const auto amount = co_await tx.exactly_one<std::int32_t>("select amount from shelves where id = ?", id);
    co_await tx.execute("update shelves set amount = amount - 1 where id = ?", id);
    co_await tx.execute("insert into orders (product) values (?)", id);
    co_return Order{id, amount - 1};
  });
}

class Stock final : public catalogue::StockService {
 public:
  explicit Stock(sql::Database* db) : db_(db) {}

  Task<catalogue::StockReply> GetStock(catalogue::StockRequest request) override {
    Product product = co_await read_product(db_, request.id());
    catalogue::StockReply reply;
    reply.set_id(product.id);
    reply.set_name(std::move(product.name));
    reply.set_stock(product.stock);
    co_return reply;
  }

 private:
  sql::Database* const db_;
};

void add_compared_routes(Service& app, sql::Database* db) {
  app.get("/json/{id}", [](http::FromPath<Id> path) -> Task<Product> { co_return Product{path->id, "product", 1}; });
  app.get("/row/{id}", [db](http::FromPath<Id> path) { return read_product(db, path->id); });
  app.get("/rows/{id}", [db](http::FromPath<Id> path) {
    return db->query<Product>("select id, name, stock from products where category = ? order by id", path->id);
  });
  app.post("/transaction/{id}", [db](http::FromPath<Id> path) { return place_order(db, path->id); });
  app.get("/call/{id}", [stock = app.client<catalogue::StockService>()](http::FromPath<Id> path) -> Task<Product> {
    catalogue::StockRequest request;
    request.set_id(path->id);
    const catalogue::StockReply reply = co_await stock->GetStock(std::move(request));
    co_return Product{reply.id(), reply.name(), reply.stock()};
  });
  const auto products = cache::Cache<Product>::make({.name = "products", .ttl = std::chrono::minutes(5)}).value();
  app.get("/cached/{id}", [db, products](http::FromPath<Id> path) {
    return products.get(path->id, [db, id = path->id] { return read_product(db, id); });
  });
}

// For bench_overload: {id} is milliseconds of the database's time, or microseconds of the worker's.
void add_slow_routes(Service& app, sql::Database* db) {
  app.get("/slow/{id}", [db](http::FromPath<Id> path) -> Task<> {
    co_await db->one("select pg_sleep(? / 1000.0)", static_cast<double>(path->id));
  });
  app.get("/burn/{id}", [](http::FromPath<Id> path) -> Task<> {
    const auto end = steady_now() + std::chrono::microseconds(path->id);
    while (steady_now() < end) continue;
    co_return;
  });
}

}  // namespace

int main(int argc, char** argv) {
  const char* const name = std::getenv("SERVICE");  // NOLINT(concurrency-mt-unsafe): no thread has started
  Service app(name != nullptr ? name : "front", argc, argv);
  sql::DatabaseOptions& options = app.database_options();
  options.schema = "public";
  options.postgres.max_shared_reads =
      app.flag("--shared-reads", options.postgres.max_shared_reads, "Reads that may share a connection");
  sql::Database* db = &app.database();
  if (app.name() == "stock") {
    app.serve<catalogue::StockService>(std::make_shared<Stock>(db));
  } else {
    add_compared_routes(app, db);
    add_slow_routes(app, db);
  }
  return app.run();
}
