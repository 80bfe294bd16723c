// SPDX-License-Identifier: Apache-2.0
//
// Quotes prices for the Spring Boot service "orders". Nothing here names a registry or a configuration centre.
#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"

using namespace skerry;

namespace {

struct Shop {
  std::string currency = "EUR";
  std::uint16_t unit_cents = 100;
  std::map<std::string, std::uint8_t> discount_percent;
};
BOOST_DESCRIBE_STRUCT(Shop, (), (currency, unit_cents, discount_percent))

// The member's name is what Spring calls the prefix: shop.unit-cents sets shop.unit_cents.
struct Settings {
  Shop shop;
};
BOOST_DESCRIBE_STRUCT(Settings, (), (shop))

struct Order {
  std::string customer;
  std::uint16_t count = 1;
};
BOOST_DESCRIBE_STRUCT(Order, (), (customer, count))

struct Quote {
  std::string customer;
  std::int64_t cents = 0;
  std::string currency;
};
BOOST_DESCRIBE_STRUCT(Quote, (), (customer, cents, currency))

Task<std::string> tier_of(http::Client& client, std::string customer) {
  http::Response response = co_await client.get("http://orders/tiers/" + http::percent_encode(customer));
  if (response.status != 200) co_return Error::unavailable("orders answered with status {}", response.status);
  co_return co_await response.body.read_all(1024);
}

}  // namespace

int main(int argc, char** argv) {
  Service app("pricing", argc, argv);
  const Live<Settings> settings = app.config<Settings>();

  app.post("/quotes", [&app, settings](http::FromJson<Order> order) -> Task<Quote> {
    const std::string tier = co_await tier_of(app.http_client(), order->customer);
    Shop shop = settings.get()->shop;
    const std::int64_t percent = 100 - shop.discount_percent[tier];
    const Quote quote{order->customer, percent * order->count * shop.unit_cents / 100, shop.currency};
    co_await app.publish("quotes", quote, quote.customer);
    co_return quote;
  });
  return app.run();
}
