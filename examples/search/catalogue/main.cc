// SPDX-License-Identifier: Apache-2.0
//
// The products, in PostgreSQL, and the search that asks the model, all shards and the partner.
#include <fstream>

#include "search.skerry.h"

#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/base/model.h"
#include "skerry/events/service_bus.h"
#include "skerry/http/json_client.h"
#include "skerry/service/shards.h"
#include "skerry/sql/database.h"

namespace {

using namespace skerry;
using namespace search::v1;
using namespace std::chrono_literals;

struct Product {
  std::string sku, name;
  std::int64_t price_cents;
  static constexpr auto kRules = rules(field(&Product::sku).length(1, 64), field(&Product::name).length(1, 500),
                                       field(&Product::price_cents).range(0, 1e9));
};
BOOST_DESCRIBE_STRUCT(Product, (), (sku, name, price_cents))

struct Search {
  std::string q, currency = "EUR";
  std::uint32_t limit = 10;
  static constexpr auto kRules = rules(field(&Search::q).length(1, 500), field(&Search::limit).range(1, 100),
                                       field(&Search::currency).pattern("^[A-Z]{3}$"));
};
BOOST_DESCRIBE_STRUCT(Search, (), (q, currency, limit))

struct Found {
  std::vector<Product> products;
  bool partial = false;
};
BOOST_DESCRIBE_STRUCT(Found, (), (products, partial))

Task<> announce(Service& app, sql::Transaction& tx, std::int64_t id, std::string name) {
  ProductChanged change;
  change.set_id(id);
  change.set_name(std::move(name));
  co_await app.publish(tx, "products", change, std::to_string(id));
}

Task<> save(Service& app, std::vector<Product> products) {
  co_await app.database().transaction([&](sql::Transaction& tx) -> Task<> {
    for (const Product& product : products) {
      const auto id = co_await tx.exactly_one<std::int64_t>(
          "insert into products (sku, name, price_cents) values (:sku, :name, :price_cents) on conflict (sku) "
          "do update set name = :name, price_cents = :price_cents returning id",
          sql::named(product));
      co_await announce(app, tx, id, product.name);
    }
  });
}

Task<> seed(Service& app, std::string file) {
  if (file.empty() || co_await app.database().one<int>("select 1 from products limit 1")) co_return;
  std::vector<Product> products;
  std::ifstream lines(file);
  if (!lines) co_await Error::not_found("cannot read {}", file);
  for (std::string line; co_await blocking([&] { return !std::getline(lines >> std::ws, line).fail(); });)
    products.push_back(co_await parse_json<Product>(line));
  co_await save(app, std::move(products));
}

Task<double> rate_of(Service& app, std::string partner, std::string currency) {
  if (currency == "EUR") co_return 1;
  auto rates = co_await with_timeout(2s, http::get_json<std::map<std::string, double>>(app.http_client(), partner));
  if (!rates.contains(currency)) co_return invalid_field("currency", "there is no exchange rate for it");
  co_return rates[currency];
}

}  // namespace

int main(int argc, char** argv) {
  Service app("catalogue", argc, argv);
  const std::string partner = app.flag("--rates", "", "The partner's URL for exchange rates", "SEARCH_RATES");
  const std::string file = app.flag("--products", "", "JSON lines that fill an empty catalogue", "SEARCH_PRODUCTS");
  sql::Database& db =
      app.database({"create table products (id bigserial primary key, sku text not null unique, name text not null, "
                    "price_cents bigint not null)"});
  const auto embedder = app.client<EmbedService>();
  const auto index = app.shards<IndexService>();
  app.lead("seed", [&app, file] { return seed(app, file); });

  app.get("/api/search", [=, &app, &db](http::FromQuery<Search> query) -> Task<Found> {
    Text text;
    text.set_text(query->q);
    const auto [wanted, rate] = co_await all(embedder->Embed(text), rate_of(app, partner, query->currency));
    NearestRequest request;
    *request.mutable_wanted() = wanted;
    request.set_limit(query->limit);
    const auto shards = co_await index.gather({.timeout = 1s, .allow_partial = true},
                                              [&](IndexService& shard) { return shard.Nearest(request); });
    std::vector<std::int64_t> ids;
    std::vector<double> scores;
    for (const auto& [slot, neighbours] : shards.answers) {
      for (const auto& [id, similarity] : neighbours.similarity()) {
        ids.push_back(id);
        scores.push_back(similarity);
      }
    }
    auto products = co_await db.query<Product>(
        "select sku, name, round(price_cents * ?::float8)::bigint as price_cents from products "
        "join unnest(?::bigint[], ?::float8[]) as hits (id, score) using (id) order by score desc, id limit ?",
        rate, ids, scores, query->limit);
    co_return Found{std::move(products), !shards.failures.empty()};
  });
  app.post("/api/products", [&app](http::FromJson<Product> product) { return save(app, {*product}); });
  app.del("/api/products/{sku}", [&app, &db](http::Request request) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      const auto id = co_await tx.one<int64_t>("delete from products where sku = ? returning id", request.param("sku"));
      if (!id) co_await Error::not_found("no such product");
      co_await announce(app, tx, *id, "");
    });
  });
  app.admin_routes().post("/reindex", [&app, &db]() -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      for (const sql::Row& row : co_await tx.query<sql::Row>("select id, name from products for share"))
        co_await announce(app, tx, co_await row.get<std::int64_t>("id"), co_await row.get<std::string>("name"));
    });
  });
  return app.run();
}
