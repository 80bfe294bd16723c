// SPDX-License-Identifier: Apache-2.0
//
// skerry::redis against hiredis on one redis-server. The client has one processor and the server another. Each of N
// callers alternates SET and GET of a 100-byte value and checks the reply.
//
// hiredis runs in its cheapest mode, without an event loop: it appends the commands of all callers, writes them at once
// and reads the replies from a blocking socket. Skerry runs a task per caller, with metrics on.
#include <hiredis/hiredis.h>

#include <algorithm>
#include <ctime>
#include <stdexcept>

#include "bench/support/process.h"
#include "bench/support/report.h"

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/redis/client.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr int kRedisProcessor = 0;
constexpr int kClientProcessor = 1;
constexpr std::size_t kValueBytes = 100;

// Only the first caller reads the clock, so that measuring costs both clients little.
struct Run {
  std::uint16_t port;
  std::vector<std::string> keys;
  Clock::time_point end;
  std::string value = std::string(kValueBytes, 'v');
  double commands = 0;
  std::vector<double> round_microseconds = {};
  Clock::time_point round_start = Clock::now();

  bool is_over() const { return round_start >= end; }
  void end_round() {
    const Clock::time_point start = std::exchange(round_start, Clock::now());
    round_microseconds.push_back(std::chrono::duration<double, std::micro>(round_start - start).count());
  }
  void check(bool was_set, std::string_view reply) {
    if (reply != (was_set ? "OK" : std::string_view(value))) throw std::runtime_error("wrong reply");
    ++commands;
  }
};

Task<> call_repeatedly(redis::Client client, Run* run, std::size_t caller) {
  const std::string& key = run->keys[caller];
  for (bool sets = true; !run->is_over(); sets = !sets) {
    auto call = sets ? client.call("SET", key, run->value) : client.call("GET", key);
    const redis::Reply reply = co_await std::move(call);
    run->check(sets, reply.text());
    if (caller == 0) run->end_round();
  }
}

void run_skerry(Run& run) {
  telemetry::Telemetry observed;
  const Result<> ran = Runtime({.workers = 1}).run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(observed);
    const redis::Client client = co_await redis::Client::make({fmt::format("redis://127.0.0.1:{}", run.port)});
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t caller = 0; caller < run.keys.size(); ++caller) scope.go(call_repeatedly, client, &run, caller);
      co_return;
    });
  });
  if (!ran) throw std::runtime_error(ran.error().to_string());
}

void run_hiredis(Run& run) {
  const std::unique_ptr<redisContext, decltype(&redisFree)> context(redisConnect("127.0.0.1", run.port), redisFree);
  if (!context || context->err != 0) throw std::runtime_error("hiredis cannot connect");
  context->reader->maxbuf = 0;  // keeps its read buffer
  for (bool sets = true; !run.is_over(); sets = !sets) {
    for (const std::string& key : run.keys) {
      const char* words[] = {sets ? "SET" : "GET", key.data(), run.value.data()};
      const std::size_t sizes[] = {3, key.size(), run.value.size()};
      redisAppendCommandArgv(context.get(), sets ? 3 : 2, words, sizes);
    }
    for (std::size_t i = 0; i < run.keys.size(); ++i) {
      void* reply = nullptr;
      if (redisGetReply(context.get(), &reply) != REDIS_OK) throw std::runtime_error(context->errstr);
      run.check(sets, {static_cast<redisReply*>(reply)->str, static_cast<redisReply*>(reply)->len});
      freeReplyObject(reply);
    }
    run.end_round();
  }
}

std::vector<Measurement> compare(std::uint16_t port, int callers, int seconds, int repetitions) {
  std::vector<std::string> keys;
  for (int i = 0; i < callers; ++i) keys.push_back(fmt::format("user:{}", i));
  const std::string name = fmt::format("{} in flight", callers);
  Measurement cost{.name = name + ", per processor second", .unit = "commands", .peer_name = "hiredis"};
  Measurement rate{.name = name + ", rate", .unit = "commands/s", .peer_name = "hiredis"};
  Measurement p99{.name = name + ", p99", .unit = "us", .peer_name = "hiredis", .lower_is_better = true};
  const auto measure = [&](void (*client)(Run&), std::vector<double> Measurement::* side) {
    Run run{port, keys, Clock::now() + std::chrono::seconds(seconds)};
    const std::clock_t before = std::clock();
    client(run);
    (cost.*side).push_back(run.commands * CLOCKS_PER_SEC / static_cast<double>(std::clock() - before));
    (rate.*side).push_back(run.commands / seconds);
    std::ranges::sort(run.round_microseconds);
    (p99.*side).push_back(run.round_microseconds.at(run.round_microseconds.size() * 99 / 100));
  };
  for (int i = 0; i < repetitions; ++i) {
    measure(run_skerry, &Measurement::ours);
    measure(run_hiredis, &Measurement::peer);
  }
  return {cost, rate, p99};
}

std::vector<Measurement> measure_all(int seconds, int repetitions) {
  const std::uint16_t port = free_port();
  const Server server({"/usr/bin/redis-server", "--bind", "127.0.0.1", "--port", std::to_string(port), "--save", "",
                       "--logfile", "/dev/null"},
                      kRedisProcessor, port);
  pin_to(kClientProcessor);
  std::vector<Measurement> measurements;
  for (const int callers : {1, 64, 512}) {
    std::ranges::move(compare(port, callers, seconds, repetitions), std::back_inserter(measurements));
  }
  return measurements;
}

}  // namespace
}  // namespace skerry::bench

int main(int argc, char** argv) {
  return skerry::bench::run_benchmark("redis", argc, argv, &skerry::bench::measure_all);
}
