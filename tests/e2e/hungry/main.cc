// SPDX-License-Identifier: Apache-2.0
//
// A service with a slow handler and one that leaks, for profiles_test.py. If HUNGRY_RELEASE ends in 2, pricing has a
// further slow step.
#include <mutex>

#include "skerry/async/sleep.h"
#include "skerry/service/service.h"

namespace hungry {

using namespace skerry;

std::uint64_t apply_discounts(std::uint64_t price) {
  for (int i = 0; i < 20'000'000; ++i) price = (price ^ (price >> 7U)) * 31;
  return price;
}

std::uint64_t convert_currency(std::uint64_t price) {
  for (int i = 0; i < 40'000'000; ++i) price = (price ^ (price >> 9U)) * 33;
  return price;
}

Task<std::uint64_t> price_cart(std::uint64_t items) {
  co_await sleep(std::chrono::milliseconds(1));
  const std::uint64_t price = apply_discounts(items);
  co_return process_variable("HUNGRY_RELEASE").value_or("").ends_with('2') ? convert_currency(price) : price;
}

Task<http::Response> get_price(http::Request request) {
  co_return http::text(std::to_string(co_await price_cart(request.param("cart").size())));
}

void remember_visit(std::size_t bytes) {
  static std::mutex mutex;
  static std::vector<std::string> visits;
  const std::scoped_lock lock(mutex);
  visits.emplace_back(bytes, 'v');
}

Task<http::Response> post_visit(http::Request) {
  remember_visit(std::size_t{8} << 20);
  co_return http::text("");
}

}  // namespace hungry

int main(int argc, char** argv) {
  skerry::Service app("hungry", argc, argv);
  app.get("/prices/{cart}", hungry::get_price);
  app.post("/visits", hungry::post_visit);
  return app.run();
}
