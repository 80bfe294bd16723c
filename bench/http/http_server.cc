// SPDX-License-Identifier: Apache-2.0
//
// Ours in bench_http: what a service answers, written as a service writes it.
//
//   http_bench_server FOLDER ROUTES [--no-tracing]
#include <fmt/format.h>

#include "bench/support/measured_server.h"

#include "skerry/base/check.h"
#include "skerry/base/model.h"
#include "skerry/http/routes.h"

namespace skerry {
namespace {

struct Line {
  std::string sku;
  std::uint32_t quantity = 1;
  std::int64_t price_cents = 0;
};
BOOST_DESCRIBE_STRUCT(Line, (), (sku, quantity, price_cents))

struct Order {
  std::string order_id;
  std::string user_id;
  std::string note;
  std::vector<Line> items;
};
BOOST_DESCRIBE_STRUCT(Order, (), (order_id, user_id, note, items))

struct CheckedLine {
  std::string sku;
  std::uint32_t quantity = 1;
  std::int64_t price_cents = 0;
  static constexpr auto kRules =
      rules(field(&CheckedLine::sku).length(1, 40), field(&CheckedLine::quantity).range(1, 100));
};
BOOST_DESCRIBE_STRUCT(CheckedLine, (), (sku, quantity, price_cents))

struct CheckedOrder {
  std::string order_id;
  std::string user_id;
  std::string note;
  std::vector<CheckedLine> items;
  static constexpr auto kRules =
      rules(field(&CheckedOrder::order_id).pattern("order-[0-9]+"), field(&CheckedOrder::note).length(0, 500),
            field(&CheckedOrder::items).max_items(100));
};
BOOST_DESCRIBE_STRUCT(CheckedOrder, (), (order_id, user_id, note, items))

Task<http::Response> ok(http::Request) { co_return http::text("OK"); }

template <class T>
Task<T> echo(http::FromJson<T> order) {
  co_return *std::move(order);
}

}  // namespace
}  // namespace skerry

int main(int argc, char** argv) {
  SKERRY_CHECK(argc >= 3, "expected FOLDER ROUTES");
  skerry::http::Routes routes;
  routes.get("/ok", skerry::ok);
  routes.post("/echo", skerry::echo<skerry::Order>);
  routes.post("/checked", skerry::echo<skerry::CheckedOrder>);
  routes.files("/files", argv[1]);
  // As a gateway or a large service has them: many with the same beginning.
  for (int i = 0; i < std::stoi(argv[2]); ++i) {
    routes.get(fmt::format("/api/group{}/resource{}/{{id}}", i % 100, i), skerry::ok);
  }
  return skerry::bench::run_measured_server("http", argc - 2, argv + 2, routes.handler(), {.max_connections = 20'000});
}
