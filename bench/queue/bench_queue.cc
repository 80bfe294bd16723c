// SPDX-License-Identifier: Apache-2.0
//
// The AMQP client beside amqp091-go. Each publisher sends a mandatory message of 256 bytes, and waits until the broker
// has confirmed it and the same process has consumed and acknowledged it. Messages are persistent on quorum queues and
// transient on classic ones. Both clients publish and consume on separate connections, on the processor that RabbitMQ
// does not use.
#include <fmt/core.h>
#include <sched.h>

#include "bench/support/process.h"
#include "bench/support/report.h"

#include "skerry/amqp/testing/server.h"
#include "skerry/base/ids.h"

namespace skerry::bench {
namespace {

constexpr const char* kPeer = "amqp091-go";

std::vector<Measurement> measure_all(int seconds, int repetitions) {
  cpu_set_t first{};
  CPU_SET(0, &first);
  ::sched_setaffinity(0, sizeof first, &first);
  const amqp::TestServer server;
  std::vector<Measurement> all;
  for (const auto& [type, publishers] : {std::pair{"classic", "1"}, {"classic", "128"}, {"quorum", "128"}}) {
    const std::string name = fmt::format("{} queue, {} in flight", type, publishers);
    Measurement cost{.name = name, .unit = "messages/processor s", .peer_name = kPeer};
    Measurement rate{.name = name + ", throughput", .unit = "messages/s", .peer_name = kPeer};
    Measurement p99{.name = name + ", p99", .unit = "ms", .peer_name = kPeer, .lower_is_better = true};
    for (int i = 0; i < repetitions; ++i) {
      for (const auto& [program, values] :
           {std::pair{"/queue_bench_skerry", &Measurement::ours}, {"/queue_bench_amqp091", &Measurement::peer}}) {
        const std::string output =
            run({program_folder() + program, server.url(), random_id(), type, publishers, std::to_string(seconds)}, 1);
        const double messages = number_behind(output, "messages ");
        (cost.*values).push_back(messages / number_behind(output, "processor "));
        (rate.*values).push_back(messages / seconds);
        (p99.*values).push_back(number_behind(output, "p99 "));
      }
    }
    all.insert(all.end(), {cost, rate, p99});
  }
  return all;
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  return skerry::bench::run_benchmark("queue", argc, argv, &skerry::bench::measure_all);
}
