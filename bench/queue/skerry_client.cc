// SPDX-License-Identifier: Apache-2.0
//
// queue_bench_skerry URL QUEUE TYPE PUBLISHERS SECONDS: the work of bench_queue.cc on one thread.
#include <algorithm>
#include <ctime>
#include <deque>

#include "skerry/amqp/client.h"
#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"

namespace {

using namespace skerry;

constexpr std::size_t kBodyBytes = 256;

Task<> consume(amqp::Consumer consumer, std::deque<Semaphore>& consumed) {
  while (std::optional<amqp::Delivery> delivery = co_await consumer.receive()) {
    delivery->ack();
    consumed[static_cast<unsigned char>(delivery->message().body[0])].release();
  }
}

Task<> measure(std::string url, std::string queue, bool quorum, std::size_t publishers, std::chrono::seconds duration) {
  const amqp::Client client = co_await amqp::Client::make({.url = std::move(url)});
  co_await client.declare_queue({.name = queue, .quorum = quorum});
  amqp::Consumer consumer = co_await client.consume(queue, {.prefetch = 512});
  std::deque<Semaphore> consumed;
  std::vector<double> latencies;
  const std::clock_t processor_start = std::clock();
  const auto end = steady_now() + duration;
  co_await race(consume(std::move(consumer), consumed), with_scope([&](Scope& scope) -> Task<> {
                  for (std::size_t index = 0; index < publishers; ++index) {
                    consumed.emplace_back(0);
                    scope.go([&, index]() -> Task<> {
                      const std::string body(kBodyBytes, static_cast<char>(index));
                      for (auto start = steady_now(); start < end; start = steady_now()) {
                        co_await client.publish({.routing_key = queue, .body = body, .persistent = quorum});
                        co_await consumed[index].acquire();
                        latencies.push_back(std::chrono::duration<double, std::milli>(steady_now() - start).count());
                      }
                    });
                  }
                  co_return;
                }));
  const double processor_seconds = static_cast<double>(std::clock() - processor_start) / CLOCKS_PER_SEC;
  std::ranges::sort(latencies);
  fmt::print("messages {} processor {:f} p99 {:f}\n", latencies.size(), processor_seconds,
             latencies.at(latencies.size() * 99 / 100));
  co_await client.delete_queue(queue);
  co_await client.close();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6) return 2;
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return measure(argv[1], argv[2], std::string_view(argv[3]) == "quorum", std::stoul(argv[4]),
                   std::chrono::seconds(std::stoi(argv[5])));
  });
  if (!ended) fmt::print(stderr, "{}\n", ended.error().to_string());
  return ended ? 0 : 1;
}
