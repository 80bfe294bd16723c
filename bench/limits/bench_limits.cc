// SPDX-License-Identifier: Apache-2.0
//
// The cost of one rate limit decision in the gateway, and the memory in use, by the number of distinct clients.
//
//   bench_limits [SECONDS_PER_ROW]
#include <fmt/format.h>
#include <sys/resource.h>

#include <cstdlib>

#include "platform/gateway/limits/limit.h"
#include "platform/gateway/stage/setup.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"

int main(int argc, char** argv) {
  using namespace skerry;
  using namespace skerry::platform::gateway;
  const std::chrono::duration<double> duration(argc > 1 ? std::strtod(argv[1], nullptr) : 3);
  const GatewayOptions options{};
  telemetry::Metrics metrics;
  const Components previous;
  Components current;
  Setup setup(options, metrics, previous, current);
  const Limit limit(setup, {}, {.rule = {.requests = 100, .burst = 100}}, 1);
  RequestContext context;
  fmt::print("| clients | ns per decision | peak RSS, MiB |\n|---|---|---|\n");
  for (const std::uint64_t clients : {1, 1'000, 100'000, 1'000'000, 100'000'000}) {
    const auto start = steady_now();
    std::int64_t decisions = 0;
    do {
      for (int i = 0; i < 1000; ++i, ++decisions) {
        context.client_address = fmt::format_int(1'000'000'000 + random_below(clients)).c_str();
        (void)limit.charge(context);
      }
    } while (steady_now() - start < duration);
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    fmt::print("| {} | {} | {} |\n", clients, (steady_now() - start).count() / decisions, usage.ru_maxrss / 1024);
  }
}
