// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "skerry/compute/testing/helpers.h"
#include "skerry/resilience/internal/shed_queue.h"
#include "skerry/sim/simulation.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;

using Batches = std::vector<std::vector<int>>;

TEST(Batcher, a_lone_call_on_an_idle_pool_does_not_wait) {
  const auto echo = ComputePool("cpu", {.threads = 4}).batcher<int, int>({.max_delay = 1h}, std::identity());
  run_test([&](Scope&) -> Task<> {
    for (int i = 0; i < 3; ++i) EXPECT_EQ(co_await echo(i), i);
  });
}

TEST(Batcher, cuts_by_size_and_weight_and_leaves_cancelled_calls_out) {
  const ComputePool pool("cpu", {.threads = 1});
  Batches batches;
  const auto echo = pool.batcher<int, int>({.max_size = 3, .max_weight = 20},
                                           [&](const std::vector<int>& in) { return batches.emplace_back(in); });
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    for (const int n : {1, 2, 3, 4, 16, 9, 12}) scope.go([&, n]() -> Task<> { EXPECT_EQ(co_await echo(n, n), n); });
    EXPECT_FALSE(co_await with_timeout(1ms, echo(0)).result());
    EXPECT_EQ(co_await outcome_of(echo(21, 21)),
              "INVALID_ARGUMENT the input is too large: its weight is 21, and the limit is 20");
    co_await until_queued(pool, 7);
    release();
  });
  EXPECT_EQ(batches, (Batches{{1, 2, 3}, {4, 16}, {9}, {12}}));
}

TEST(Batcher, a_free_thread_of_a_busy_pool_waits_for_the_batch_or_the_delay) {
  const ComputePool pool("cpu", {.threads = 2});
  const auto sizes = [](std::span<const int> in) { return std::vector(in.size(), in.size()); };
  const auto patient = pool.batcher<int, std::size_t>({.max_size = 2, .max_delay = 1h}, sizes);
  const auto hasty = pool.batcher<int, std::size_t>({.max_size = 2, .max_delay = 5ms}, sizes);
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    scope.go([&] { return patient(1); });
    EXPECT_EQ(co_await hasty(1), 1U);
    EXPECT_EQ(co_await patient(2), 2U);
    release();
  });
}

TEST(Batcher, each_call_gets_its_own_error_or_that_of_its_batch) {
  const ComputePool pool("cpu", {.threads = 1});
  const auto check = pool.batcher<int, bool>({.max_size = 2}, [](std::span<const int> in) -> std::vector<Result<bool>> {
    if (in[0] == 0) return {false, fail(Error::invalid_argument("odd"))};
    if (in[0] == 2) throw std::runtime_error("broken");
    return {true};
  });
  std::vector<std::string> outcomes(6);
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    for (int i = 0; i < 6; ++i) scope.go([&, i]() -> Task<> { outcomes[i] = co_await outcome_of(check(i)); });
    co_await until_queued(pool, 6);
    release();
  });
  const std::string thrown = "INTERNAL exception in pool cpu: broken";
  const std::string few = "INTERNAL a batch of 2 inputs returned 1 results; return one for each, in their order";
  EXPECT_EQ(outcomes, (std::vector<std::string>{"ok", "INVALID_ARGUMENT odd", thrown, thrown, few, few}));
}

TEST(Batcher, a_batch_stops_only_when_all_its_callers_have_left) {
  const ComputePool pool("cpu", {.threads = 1});
  std::array<Event, 2> leave;
  Event started;
  Event checked;
  std::atomic<bool> has_one_left = false;
  const auto slow = pool.batcher<int, int>({}, [&](std::vector<int> in, const std::stop_token& stop) {
    started.set();
    block_until([&] { return has_one_left.load(); });
    EXPECT_FALSE(stop.stop_requested() || is_cancelled());
    checked.set();
    block_until([&] { return stop.stop_requested() && is_cancelled(); });
    return in;
  });
  const std::function<Task<>()> call([&]() -> Task<> { co_await slow(1); });
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    for (Event& one : leave) scope.go([&] { return race(call(), one.wait()); });
    co_await until_queued(pool, 2);
    release();
    co_await started.wait();
    leave[0].set();
    for (int i = 0; i < 10; ++i) co_await yield();
    has_one_left = true;
    co_await checked.wait();
    leave[1].set();
  });
}

// Every second caller is impatient.
Task<> call_from_all_workers(Batcher<int, int> echo, int rounds) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (int caller = 0; caller < 24; ++caller) {
      scope.go_on(Runtime::current().least_loaded(), [&, caller]() -> Task<> {
        for (int n = caller * rounds; n < (caller + 1) * rounds; ++n) {
          const auto patience = caller % 2 == 0 ? 1h : 50us * (n % 40);
          const Result<int> answer = co_await with_timeout(patience, echo(n)).result();
          EXPECT_TRUE(answer ? *answer == n : caller % 2 == 1);
        }
      });
    }
    co_return;
  });
}

TEST(Batcher, no_answer_is_lost_or_swapped_while_calls_are_cancelled) {
  const ComputePool pool("cpu", {.threads = 3});
  run_test([&](Scope&) { return call_from_all_workers(pool.batcher<int, int>({.max_size = 5}, std::identity()), 300); },
           4);
  EXPECT_EQ(pool.load().queued + pool.load().busy, 0U);
}

TEST(Batcher, a_simulation_forms_the_same_batches_for_the_same_seed) {
  const auto simulate = [](std::uint64_t seed) {
    Batches batches;
    sim::Simulation simulation({.seed = seed, .workers = 3});
    const auto note = [&](const std::vector<int>& in) { return batches.emplace_back(in); };
    EXPECT_TRUE(simulation.run([&] {
      return call_from_all_workers(ComputePool("cpu").batcher<int, int>({.max_size = 5}, note), 5);
    })) << seed;
    return batches;
  };
  for (std::uint64_t seed = 1; seed <= 20; ++seed) EXPECT_EQ(simulate(seed), simulate(seed)) << seed;
  EXPECT_NE(simulate(1), simulate(2));
}

TEST(Batcher, the_delay_ends_in_time_for_max_wait_and_for_a_deadline) {
  sim::Simulation simulation;
  EXPECT_TRUE(simulation.run([]() -> Task<> {
    const auto echo = ComputePool("cpu", {.max_wait = 10s}).batcher<int, int>({.max_delay = 1h}, std::identity());
    const auto start = steady_now();
    for (int i = 0; i < 50; ++i) {
      co_await all(echo(1), echo(2), echo(3));
      co_await with_timeout(i % 2 == 0 ? 1s : 1h, echo(4));
    }
    EXPECT_GT(steady_now() - start, 5s);
  }));
}

TEST(Batcher, waiting_for_the_next_batch_is_no_overload) {
  const ComputePool pool("cpu", {.threads = 1, .max_queue = 20'000});
  const auto shed = std::make_shared<internal::ShedQueue>(100ms);
  const auto echo = pool.batcher<int, int>({.max_size = internal::kMaxShedQueueLength}, std::identity());
  run_test([&](Scope& scope) -> Task<> {
    const auto release = co_await occupy(scope, pool);
    const internal::DatabaseQueue counted(shed);
    for (const std::size_t batches : {1, 2}) {
      for (std::size_t i = 0; i < internal::kMaxShedQueueLength; ++i) scope.go(echo, 1);
      co_await until_queued(pool, batches * internal::kMaxShedQueueLength);
      EXPECT_EQ(shed->is_full(), batches == 2);
    }
    release();
  });
}

}  // namespace
}  // namespace skerry
