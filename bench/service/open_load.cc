// SPDX-License-Identifier: Apache-2.0
//
// Starts requests at a fixed rate, whether or not the earlier ones have been answered, and opens connections as it
// needs them. It asks for URL0, URL1 and so on, and prints a line for each answer: the second at which the request
// started, its status (0 if it failed) and its microseconds.
//
//   service_bench_load METHOD URL IDS RATE SECONDS
#include <fmt/format.h>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/client.h"

namespace skerry::bench {
namespace {

constexpr std::size_t kMaxConnections = 8'000;
constexpr std::size_t kMaxAnswerBytes = 1 << 20;
constexpr std::chrono::seconds kPatience{5};
// A prime, so that neighbouring requests ask for distant rows.
constexpr long kIdStep = 7'919;

struct Plan {
  std::string method;
  std::string url;
  long ids;
  double rate;
  int seconds;
};

Task<int> status_of(http::Client* client, std::string method, std::string url) {
  http::Request request = co_await http::request_to(std::move(method), url);
  http::Response response = co_await client->send(std::move(request));
  co_await response.body.read_all(kMaxAnswerBytes);
  co_return response.status;
}

Task<> offer(const Plan* plan, std::string* lines) {
  http::ClientOptions options;
  options.max_connections_per_endpoint = kMaxConnections;
  http::Client client(std::move(options));
  const auto start = steady_now();
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (long i = 0; static_cast<double>(i) < plan->rate * plan->seconds; ++i) {
      const std::chrono::duration<double> due(static_cast<double>(i) / plan->rate);
      if (start + due > steady_now()) co_await sleep_until(start + std::chrono::ceil<std::chrono::nanoseconds>(due));
      scope.go([&, i, began = steady_now()]() -> Task<> {
        Task<int> asking = status_of(&client, plan->method, plan->url + std::to_string(i * kIdStep % plan->ids));
        const Result<int> status = co_await with_timeout(kPatience, std::move(asking)).result();
        *lines += fmt::format("{:.3f} {} {}\n", std::chrono::duration<double>(began - start).count(),
                              status.value_or(0), (steady_now() - began) / std::chrono::microseconds(1));
      });
    }
  });
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  using namespace skerry;
  if (argc != 6) {
    fmt::print(stderr, "usage: service_bench_load METHOD URL IDS RATE SECONDS\n");
    return 2;
  }
  const bench::Plan plan{argv[1], argv[2], std::stol(argv[3]), std::stod(argv[4]), std::stoi(argv[5])};
  std::string lines;
  const Result<> done = Runtime({.workers = 1}).run([&] { return bench::offer(&plan, &lines); });
  fmt::print("{}", lines);
  if (!done) fmt::print(stderr, "service_bench_load: {}\n", done.error().to_string());
  return done ? 0 : 1;
}
