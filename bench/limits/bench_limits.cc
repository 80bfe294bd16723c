// SPDX-License-Identifier: Apache-2.0
//
// The cost of one rate limit decision in the gateway, and the memory in use, by the number of distinct clients. The
// peer is the same limit with one client.
//
//   bench_limits [SECONDS_PER_ROW]
#include <fmt/format.h>
#include <sys/resource.h>

#include <cstdlib>

#include "bench/support/report.h"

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
  const auto nanoseconds_per_decision = [&](std::uint64_t clients) {
    const auto start = steady_now();
    double decisions = 0;
    do {
      for (int i = 0; i < 1000; ++i, ++decisions) {
        context.client_address = fmt::format_int(1'000'000'000 + random_below(clients)).c_str();
        (void)limit.charge(context);
      }
    } while (steady_now() - start < duration);
    return std::chrono::duration<double, std::nano>(steady_now() - start).count() / decisions;
  };
  const auto peak_mebibytes = [] {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    return static_cast<double>(usage.ru_maxrss) / 1024;
  };
  const double time_of_one = nanoseconds_per_decision(1);
  const double memory_of_one = peak_mebibytes();
  std::vector<bench::Measurement> all;
  for (const std::uint64_t clients : {1'000, 100'000, 1'000'000, 100'000'000}) {
    const std::string name = fmt::format("{} clients", clients);
    all.push_back({name + ", a decision", "ns", {nanoseconds_per_decision(clients)}, {time_of_one}, "1 client", true});
    all.push_back({name + ", peak memory", "MiB", {peak_mebibytes()}, {memory_of_one}, "1 client", true});
  }
  bench::report("limits", all);
}
