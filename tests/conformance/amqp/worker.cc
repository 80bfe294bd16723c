// SPDX-License-Identifier: Apache-2.0
//
// A worker for tests to kill: queue-worker AMQP KAFKA QUEUE MAX_ATTEMPTS. It prints "JOB ATTEMPT" for each finished
// job. The job "poison" crashes the process, and the job "bystander" runs until then, except in its last attempt.
#include <csignal>
#include <cstdio>

#include "tests/conformance/amqp/job.h"

#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/queue/queue.h"

using namespace skerry;
using namespace std::chrono_literals;
using conformance::Job;

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  const auto max_attempts = static_cast<std::uint32_t>(std::stoul(argv[4]));
  bool has_bystander = false;
  const Result<> ended = Runtime({.workers = 1}).run([&]() -> Task<> {
    queue::BrokerOptions options{.amqp = argv[1], .kafka = argv[2]};
    // A static member replaces its predecessor without waiting for the session timeout.
    options.kafka_properties["group.instance.id"] = "worker-1";
    const queue::Queue<Job> jobs(co_await queue::Broker::make(options), argv[3]);
    co_await jobs.work(
        [&](Job job, queue::Attempt attempt) -> Task<> {
          co_await sleep(5ms);
          if (attempt.number < max_attempts) {
            has_bystander |= job.name == "bystander";
            while (job.name == "bystander" || (job.name == "poison" && !has_bystander)) co_await sleep(5ms);
          }
          fmt::print("{} {}\n", job.name, attempt.number);
          (void)std::fflush(stdout);
          if (job.name == "poison") (void)std::raise(SIGKILL);
        },
        {.max_attempts = max_attempts, .backoff = {.first = 10ms, .max = 10ms}});
  });
  if (!ended) fmt::print("{}\n", ended.error().to_string());
  return 1;
}
