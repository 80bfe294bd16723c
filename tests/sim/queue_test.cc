// SPDX-License-Identifier: Apache-2.0
//
// What docs/build/queues.md promises about retries, stops and crashes, with real workers on one to three hosts.
#include <gtest/gtest.h>

#include <deque>
#include <functional>

#include "tests/sim/queue_model.h"
#include "tests/support/long_form.h"

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/queue/internal/untyped_queue.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using TimePoint = std::chrono::steady_clock::time_point;

constexpr std::uint64_t kSeeds = 100;
constexpr milliseconds kDrainTimeout = 500ms;

milliseconds up_to(milliseconds most) {
  return milliseconds(random_below(static_cast<std::uint64_t>(most.count()) + 1));
}
std::uint32_t one_to(std::uint32_t most) { return 1 + static_cast<std::uint32_t>(random_below(most)); }

/// How the handler treats a task, and what became of it.
struct Job {
  milliseconds duration{0};
  /// The attempts up to this number fail, with this retry_after hint.
  std::uint32_t failing_attempts = 0;
  milliseconds hint{0};
  bool kills_process = false;

  bool is_confirmed = false;
  TimePoint due = {};
  /// The earliest time for each attempt that follows a failure, by its number.
  std::map<std::uint32_t, TimePoint> retry_due = {};
  std::uint32_t starts = 0;
  std::uint32_t early_retries = 0;
  std::uint32_t last_attempt = 0;
  std::uint32_t successes = 0;
  std::optional<DeadTask> dead = {};
};

struct Instance {
  sim::Host* host = nullptr;
  /// Stops the worker, which starts again after a pause.
  Event stop;
  TimePoint stopped_at;
  std::uint32_t running = 0;
  bool is_dying = false;
};

Task<> until_stopped(Instance& instance) {
  co_await instance.stop.wait();
  instance.stopped_at = steady_now();
}

class World {
 public:
  World(sim::Simulation& simulation, telemetry::Telemetry& telemetry)
      : telemetry_(telemetry), queue_(model.connect(simulation.test_host()), "jobs", {}) {
    for (std::uint32_t left = one_to(3); left > 0; --left) {
      Instance& instance = instances_.emplace_back();
      instance.host =
          &simulation.add_host(fmt::format("worker{}", left), [this, &instance](sim::Host&) { return work(instance); });
    }
  }

  Instance& any_instance() { return instances_[random_below(instances_.size())]; }

  Task<> push(Job plan, milliseconds delay = 0ms) {
    const std::string id = std::to_string(jobs.size());
    Job& job = jobs[id] = std::move(plan);
    job.due = steady_now() + delay;
    const PushOptions how{.delay = delay, .priority = one_to(3) == 1 ? Priority::kHigh : Priority::kNormal, .id = id};
    const Result<std::string> pushed = co_await queue_.push(id, "application/json", how).result();
    job.is_confirmed = pushed.has_value();
  }

  Task<> push_any() {
    return push({.duration = up_to(one_to(5) == 1 ? 3 * kDrainTimeout : 100ms),
                 .failing_attempts = one_to(2) == 1 ? one_to(4) : 0,
                 .hint = up_to(300ms)},
                one_to(4) == 1 ? up_to(3s) : 0ms);
  }

  void repair() {
    model.unreachable.clear();
    for (Instance& instance : instances_) {
      if (std::exchange(instance.is_dying, false)) instance.host->kill();
      instance.host->resume();
      instance.host->start();
    }
  }

  /// Keeps the workers up until the queue is empty, and expects that no confirmed task is lost.
  Task<> finish() {
    model.loss_chance = 0;
    while (!model.is_empty()) {
      repair();
      co_await sleep(100ms);
    }
    const std::vector<DeadTask> dead = co_await queue_.dead_tasks(kMaxDeadTasks);
    for (const DeadTask& task : dead) {
      EXPECT_GE(task.attempts, options.max_attempts) << "task " << task.id << " was set aside too soon";
      jobs.at(task.id).dead = task;
    }
    for (const auto& [id, job] : jobs) {
      EXPECT_TRUE(!job.is_confirmed || job.successes > 0 || job.dead) << "task " << id << " is lost";
    }
  }

  const WorkOptions options{.concurrency = one_to(4),
                            .max_attempts = one_to(4),
                            .backoff = {.first = 5ms, .max = 200ms, .jitter = 0},
                            .attempt_timeout = 2s,
                            .drain_timeout = kDrainTimeout};
  QueueModel model;
  std::map<std::string, Job> jobs;
  /// The longest time that a worker took to stop.
  std::chrono::nanoseconds slowest_stop{0};
  /// Whether a task killed its process on an earlier attempt when others had reached their isolated one.
  bool isolation_was_disturbed = false;

  std::uint32_t isolated_attempt() const { return std::max(options.max_attempts, 2U); }

 private:
  Task<> work(Instance& instance) {
    const telemetry::AttachTelemetry attached(telemetry_);
    UntypedQueue queue(model.connect(*instance.host), "jobs", {});
    const UntypedHandler handler = [&](std::string_view body, const Attempt& attempt) {
      EXPECT_EQ(body, attempt.id);
      return handle(instance, jobs.at(attempt.id), attempt.number);
    };
    for (;;) {
      instance.stop.reset();
      co_await race(queue.work(handler, options), until_stopped(instance));
      if (!instance.host->is_up()) co_return;
      EXPECT_EQ(instance.running, 0U) << "a handler has outlived its worker";
      slowest_stop = std::max(slowest_stop, steady_now() - instance.stopped_at);
      co_await sleep(up_to(300ms));
    }
  }

  // The tasks of a killed host still run to their end, and must leave no trace.
  Task<> handle(Instance& instance, Job& job, std::uint32_t attempt) {
    if (!instance.host->is_up()) co_return;
    ++instance.running;
    const Defer leave([&] { --instance.running; });
    EXPECT_LE(instance.running, options.concurrency);
    EXPECT_GE(steady_now(), job.due);
    EXPECT_LE(attempt, options.max_attempts + 1);
    if (steady_now() < job.retry_due[attempt]) ++job.early_retries;
    ++job.starts;
    job.last_attempt = attempt;
    if (job.kills_process) {
      if (attempt < isolated_attempt() && model.has_used(kIsolatedLane)) isolation_was_disturbed = true;
      // A task cannot kill its own host, so it freezes the host until repair() does.
      instance.is_dying = true;
      instance.host->pause();
    }
    co_await sleep(job.duration + 1ms);
    if (!instance.host->is_up()) co_return;
    if (attempt <= job.failing_attempts) {
      job.retry_due[attempt + 1] =
          steady_now() + std::max<std::chrono::nanoseconds>(job.hint, backoff_delay(options.backoff, attempt));
      co_await retry_after(job.hint, Error::aborted("attempt {}", attempt));
    }
    ++job.successes;
  }

  telemetry::Telemetry& telemetry_;
  std::deque<Instance> instances_;
  UntypedQueue queue_;
};

void simulate(const std::function<Task<>(World&)>& story) {
  sim::for_each_seed(skerry::testing::seeds_out_of(kSeeds), [&](std::uint64_t seed) {
    telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
    sim::Simulation simulation({.seed = seed, .time_limit = 1h});
    World world(simulation, telemetry);
    const Result<> ran = simulation.run([&] { return race(story(world), world.model.coordinate()); });
    EXPECT_TRUE(ran) << ran.error().to_string();
  });
}

TEST(QueueSimulation, no_confirmed_task_is_lost_in_crashes_freezes_and_partitions) {
  simulate([](World& world) -> Task<> {
    world.model.loss_chance = 0.03;
    for (int step = 0; step < 50; ++step) {
      co_await world.push_any();
      co_await sleep(up_to(one_to(2) == 1 ? QueueModel::kSessionTimeout : 10ms));
      Instance& instance = world.any_instance();
      const std::uint32_t event = one_to(16);
      if (event == 1) instance.host->crash();
      if (event == 2) instance.stop.set();
      if (event == 3) instance.host->pause();
      if (event == 3 || event == 4) world.model.unreachable.insert(instance.host);
      if (event > 12) world.repair();
    }
    co_await world.finish();
  });
}

TEST(QueueSimulation, stops_and_rebalances_cost_no_attempt_and_repeat_no_short_task) {
  simulate([](World& world) -> Task<> {
    for (int step = 0; step < 40; ++step) {
      co_await world.push_any();
      co_await sleep(up_to(200ms));
      if (one_to(6) == 1) world.any_instance().stop.set();
    }
    co_await world.finish();
    EXPECT_LT(world.slowest_stop, 2 * kDrainTimeout);
    for (const auto& [id, job] : world.jobs) {
      SCOPED_TRACE("task " + id);
      EXPECT_EQ(job.last_attempt, std::min(job.failing_attempts + 1, world.options.max_attempts));
      EXPECT_EQ(job.dead.has_value(), job.failing_attempts >= world.options.max_attempts);
      EXPECT_EQ(job.early_retries, 0U);
      if (job.duration + 1ms < kDrainTimeout) EXPECT_EQ(job.starts, job.last_attempt);
    }
  });
}

TEST(QueueSimulation, a_task_that_kills_its_process_is_set_aside_without_its_neighbours) {
  simulate([](World& world) -> Task<> {
    for (int i = 0; i < 12; ++i) co_await world.push({.duration = up_to(300ms), .kills_process = i == 3});
    co_await world.finish();
    for (const auto& [id, job] : world.jobs) {
      SCOPED_TRACE("task " + id);
      if (job.kills_process) EXPECT_EQ(job.starts, world.isolated_attempt());
      if (job.kills_process || !world.isolation_was_disturbed) EXPECT_EQ(job.dead.has_value(), job.kills_process);
    }
  });
}

TEST(QueueSimulation, a_task_that_hangs_times_out_in_each_attempt_and_delays_no_other) {
  simulate([](World& world) -> Task<> {
    co_await world.push({.duration = 24h});
    for (int i = 0; i < 10; ++i) co_await world.push({});
    co_await sleep(1s);
    for (const auto& [id, job] : world.jobs) {
      if (id != "0" && world.options.concurrency > 1) EXPECT_EQ(job.successes, 1U) << "task " << id;
    }
    co_await world.finish();
    EXPECT_EQ(world.jobs.at("0").starts, world.options.max_attempts);
  });
}

}  // namespace
}  // namespace skerry::queue::internal
