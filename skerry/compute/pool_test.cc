// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/pool.h"

#include <map>

#include "skerry/async/blocking.h"
#include "skerry/compute/testing/helpers.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;

TEST(ComputePool, returns_values_errors_and_exceptions_and_goes_on) {
  const ComputePool pool("cpu");
  run_test([&](Scope&) -> Task<> {
    const Result<> thrown = co_await pool.run([] { throw std::runtime_error("/models/a"); }).result();
    EXPECT_EQ(thrown.error().message(), "exception in pool cpu: /models/a");
    EXPECT_TRUE(thrown.error().has_private_message());
    EXPECT_EQ(co_await outcome_of(pool.run([]() -> Result<int> { return fail(Error::not_found("no")); })),
              "NOT_FOUND no");
    EXPECT_EQ(*co_await pool.run([owned = std::make_unique<int>(7)]() mutable { return std::move(owned); }), 7);
    EXPECT_FALSE(co_await pool.run([] { return Worker::current() != nullptr; }));
    EXPECT_GT(co_await with_timeout(1h, pool.run(time_left)), 30min);
  });
}

TEST(ComputePool, one_thread_serves_code_that_is_not_thread_safe) {
  const ComputePool pool("engine", {.threads = 1});
  std::map<std::thread::id, int> calls;
  run_test(
      [&](Scope& scope) -> Task<> {
        for (std::size_t i = 0; i < 800; ++i)
          scope.go_on(Runtime::current().worker(i % 8),
                      [&] { return pool.run([&] { ++calls[std::this_thread::get_id()]; }); });
        co_return;
      },
      8);
  ASSERT_EQ(calls.size(), 1U);
  EXPECT_EQ(calls.begin()->second, 800);
}

TEST(ComputePool, uses_all_its_threads_from_one_worker_and_leaves_those_of_blocking_calls_alone) {
  const ComputePool pool("cpu", {.threads = 64, .max_queue = 0});
  run_test([&](Scope& scope) -> Task<> {
    std::vector<std::function<void()>> releases(64);
    for (auto& release : releases) release = co_await occupy(scope, pool);
    EXPECT_EQ(pool.load().busy, 64U);
    EXPECT_EQ(co_await outcome_of(pool.run([] {})),
              "RESOURCE_EXHAUSTED the pool cpu is overloaded (max_queue); retry later");
    EXPECT_EQ(co_await blocking([] { return 1; }), 1);
    for (const auto& release : releases) release();
  });
}

TEST(ComputePool, rejects_a_call_after_max_wait_but_lets_a_running_one_finish) {
  const ComputePool pool("cpu", {.threads = 1, .max_wait = 3s});
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    const Result<> late = co_await pool.run([] { ADD_FAILURE(); }).result();
    EXPECT_EQ(late.error().detail("reason"), "OVERLOADED");
    EXPECT_EQ(co_await outcome_of(with_timeout(1ms, pool.run([] { ADD_FAILURE(); }))),
              "DEADLINE_EXCEEDED deadline exceeded");
    EXPECT_EQ(pool.load().queued, 0U);
    release();
  });
}

TEST(ComputePool, stops_a_running_call_waits_for_it_and_drops_its_partial_value) {
  const ComputePool pool("cpu");
  run_test([&](Scope&) -> Task<> {
    Event started;
    bool has_ended = false;
    const std::function<Task<>()> search([&]() -> Task<> {
      co_await pool.run([&](const std::stop_token& stop) {
        started.set();
        block_until([&] { return stop.stop_requested(); });
        has_ended = is_cancelled();
      });
      ADD_FAILURE();
    });
    co_await race(search(), started.wait());
    EXPECT_TRUE(has_ended);
  });
}

TEST(ComputePool, the_newest_calls_go_first_only_while_the_oldest_has_used_half_of_its_time) {
  for (const auto& [waited, order] : {std::pair(20min, "abcx"), std::pair(40min, "xcba")}) {
    const ComputePool pool("cpu", {.threads = 1, .max_wait = 1h});
    std::string ran;
    // A backlog that is served newest first must not starve the other users of its pool.
    const auto other = pool.batcher<char, char>({}, [&](std::vector<char> in) {
      ran += in[0];
      return in;
    });
    run_test([&](Scope& scope) -> Task<> {
      const auto release = co_await occupy(scope, pool);
      const internal::SimulatedClock past{.steady = steady_now() - waited, .system = system_now()};
      internal::set_thread_clock(&past);
      for (const char name : {'a', 'b', 'c'}) scope.go([&, name] { return pool.run([&, name] { ran += name; }); });
      while (pool.load().queued < 3) co_await yield();
      internal::set_thread_clock(nullptr);
      scope.go(other, 'x');
      co_await until_queued(pool, 4);
      release();
    });
    EXPECT_EQ(ran, order);
  }
}

TEST(ComputePool, the_wait_is_a_span_and_a_metric) {
  telemetry::Telemetry telemetry({.service = "test"});
  telemetry.spans().open();
  run_test([&](Scope&) -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    co_await ComputePool("cpu").run([] { telemetry::Span::start("own").end(); });
  });
  const auto spans = telemetry.spans().drain(10);
  ASSERT_EQ(spans.size(), 3U);
  std::map<std::string, const telemetry::SpanData*> by_name;
  for (const auto& span : spans) by_name[span->name] = &*span;
  for (const char* child : {"wait for pool cpu", "own"})
    EXPECT_EQ(by_name.at(child)->parent_id, by_name.at("pool cpu")->context.span_id);
  EXPECT_TRUE(telemetry.metrics().text().contains(R"(skerry_pool_wait_seconds_count{pool="cpu"} 1)"));
}

}  // namespace
}  // namespace skerry
