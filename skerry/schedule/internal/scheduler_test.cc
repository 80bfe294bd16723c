// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/scheduler.h"

#include <gtest/gtest.h>

#include <deque>
#include <set>
#include <stdexcept>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/testing/eventually.h"

namespace skerry::schedule::internal {
namespace {

using namespace std::chrono_literals;
using skerry::testing::eventually;

// Instances with their own connections and the daily job "job", whose runs last until release_ is set.
class SchedulerTest : public ::testing::Test {
 protected:
  struct Instance {
    std::unique_ptr<sql::Database> database;
    std::unique_ptr<Scheduler> jobs;
    Event stop, stopped;
  };

  void run(const std::function<Task<>()>& body) {
    clock_.move(25h - std::chrono::floor<std::chrono::seconds>(system_now().time_since_epoch()) % 24h);
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&] {
      return with_scope([&](Scope& scope) -> Task<> {
        scope_ = &scope;
        co_await start();
        co_await body();
        for (Instance& instance : instances_) instance.stop.set();
      });
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }
  Task<> start(std::string service = "shop") {
    Instance& instance = instances_.emplace_back();
    instance.database = co_await databases_.open("jobs");
    instance.jobs = std::make_unique<Scheduler>(*instance.database, metrics_, service, "instance");
    const Result<> added = instance.jobs->add({"job", "@daily", options_, handler_});
    EXPECT_TRUE(added);
    co_await instance.jobs->open();
    scope_->go([&instance]() -> Task<> {
      co_await race(instance.jobs->run(), instance.stop.wait());
      instance.stopped.set();
    });
  }
  Task<> hold(schedule::Run run) {
    starts_.push_back(std::move(run));
    ++running_;
    const Defer ended([this] { --running_; });
    co_await release_.wait();
  }
  Task<> begin_run() {
    const std::size_t before = starts_.size();
    co_await jobs().request_run("job");
    co_await eventually([&] { return starts_.size() > before; });
  }
  // Waits until no run is open, and compares the states of the history, oldest first.
  Task<> expect_history(std::string expected) {
    co_await eventually([this]() -> Task<bool> {
      history_ = co_await jobs().history("job", 100);
      co_return history_.job.running + history_.job.waiting == 0;
    });
    std::string states;
    for (const RunView& entry : history_.runs) states.insert(0, " " + entry.state);
    EXPECT_EQ(states.erase(0, 1), expected);
  }
  Scheduler& jobs() { return *instances_.front().jobs; }

  skerry::internal::MovableClock clock_;
  sql::TestDatabases databases_;
  telemetry::Metrics metrics_;
  Options options_;
  Handler handler_ = [this](schedule::Run run) { return hold(std::move(run)); };
  std::deque<Instance> instances_;
  Scope* scope_ = nullptr;
  Event release_;
  std::vector<schedule::Run> starts_;
  int running_ = 0;
  JobHistory history_;
};

TEST_F(SchedulerTest, competing_instances_start_each_run_once_and_bound_the_history) {
  options_.max_history = 2;
  release_.set();
  run([this]() -> Task<> {
    for (int i = 0; i < 3; ++i) co_await start();
    for (int day = 0; day < 20; ++day) {
      clock_.move(24h);
      co_await eventually([this]() -> Task<bool> {
        std::vector<Task<std::chrono::milliseconds>> looks;
        for (Instance& instance : instances_) looks.push_back(instance.jobs->idle_time());
        co_return (co_await all(std::move(looks))).front() > 0ms;
      });
    }
    co_await expect_history("succeeded succeeded");
  });
  ASSERT_EQ(starts_.size(), 20U);
  for (std::size_t i = 1; i < 20; ++i) EXPECT_EQ(starts_[i].scheduled_at - starts_[i - 1].scheduled_at, 24h);
  EXPECT_TRUE(metrics_.text().contains("skerry_job_runs_total{name=\"job\",outcome=\"succeeded\"} 20\n"));
}

TEST_F(SchedulerTest, errors_panics_and_timeouts_are_retried) {
  options_.attempt_timeout = 20ms;
  options_.retry.attempts = 3;
  handler_ = Handler([this](schedule::Run run) -> Task<> {
    if (run.attempt == 1) co_await Error::not_found("no mailbox\xff{}{}", '\0', std::string(5000, 'x'));
    if (run.attempt == 2) throw std::runtime_error("a bug");
    co_await release_.wait();
  });
  run([this]() -> Task<> {
    co_await jobs().request_run("job");
    co_await expect_history("failed failed failed");
  });
  EXPECT_TRUE(history_.runs.at(2).reason.contains("no mailbox"));
  EXPECT_EQ(history_.runs.at(2).reason.size(), 1024U);
  EXPECT_TRUE(history_.runs.at(1).reason.starts_with("panic: a bug"));
  EXPECT_TRUE(history_.job.last.value().reason.contains("attempt_timeout of 20 ms"));
}

TEST_F(SchedulerTest, a_run_is_cancelled_without_its_database_and_starts_again_with_it) {
  options_.lease_timeout = 2s;
  run([this]() -> Task<> {
    co_await begin_run();
    co_await instances_[0].database->execute("alter table skerry_job rename to away");
    co_await eventually([this] { return running_ == 0; });
    release_.set();
    co_await instances_[0].database->execute("alter table away rename to skerry_job");
    co_await expect_history("lost succeeded");
  });
}

TEST_F(SchedulerTest, a_run_that_is_no_longer_its_instances_is_cancelled) {
  options_.lease_timeout = 1h;
  run([this]() -> Task<> {
    co_await begin_run();
    co_await instances_[0].database->execute("delete from skerry_job");
    co_await jobs().idle_time();
    co_await eventually([this] { return running_ == 0; });
    co_await expect_history("");
  });
}

TEST_F(SchedulerTest, a_later_run_cancels_the_one_that_it_replaces) {
  options_.overlap = Overlap::kReplace;
  run([this]() -> Task<> {
    co_await begin_run();
    co_await begin_run();
    EXPECT_EQ(running_, 1);
    release_.set();
    co_await expect_history("replaced succeeded");
  });
}

TEST_F(SchedulerTest, a_stop_lets_a_run_finish_and_starts_no_other) {
  options_.drain_timeout = 100s;
  options_.overlap = Overlap::kWait;
  run([this]() -> Task<> {
    co_await begin_run();
    instances_[0].stop.set();
    co_await jobs().request_run("job");
    release_.set();
    co_await instances_[0].stopped.wait();
    EXPECT_EQ(starts_.size(), 1U);
    co_await start();
    co_await expect_history("succeeded succeeded");
  });
}

TEST_F(SchedulerTest, a_stop_hands_a_long_run_to_the_next_instance) {
  options_.drain_timeout = 0s;
  run([this]() -> Task<> {
    co_await begin_run();
    instances_[0].stop.set();
    co_await instances_[0].stopped.wait();
    release_.set();
    co_await start();
    co_await expect_history("interrupted succeeded");
  });
  EXPECT_EQ(starts_.at(1).id, starts_.at(0).id);
  EXPECT_EQ(starts_.at(1).attempt, 2);
}

TEST_F(SchedulerTest, a_run_that_outlasts_its_cancellation_keeps_its_lease) {
  options_.drain_timeout = 0s;
  options_.lease_timeout = 3s;
  handler_ = Handler([this](schedule::Run run) { return shielded(100s, hold(std::move(run))); });
  run([this]() -> Task<> {
    co_await begin_run();
    instances_[0].stop.set();
    // Five renewals take longer than a stop waits for the database.
    std::set<std::string> revisions;
    co_await eventually(
        [&]() -> Task<bool> {
          const auto revision = co_await instances_[0].database->one<std::string>("select revision from skerry_job");
          revisions.insert(revision.value());
          co_return revisions.size() > 5;
        },
        {.poll_interval = 50ms});
    release_.set();
    co_await instances_[0].stopped.wait();
    co_await start();
    co_await expect_history("interrupted succeeded");
  });
}

TEST_F(SchedulerTest, a_run_that_ends_during_an_outage_of_the_database_is_not_repeated) {
  options_.lease_timeout = 3s;
  run([this]() -> Task<> {
    co_await begin_run();
    co_await start();
    co_await instances_[0].database->execute("alter table skerry_job rename to away");
    release_.set();
    co_await sleep(options_.lease_timeout);
    co_await instances_[0].database->execute("alter table away rename to skerry_job");
    co_await instances_[1].jobs->idle_time();  // wakes it before the owner
    co_await expect_history("succeeded");
  });
}

TEST_F(SchedulerTest, a_run_keeps_its_lease_when_the_clock_jumps_ahead) {
  run([this]() -> Task<> {
    co_await begin_run();
    co_await start();
    clock_.move(24h);
    co_await instances_[1].jobs->idle_time();  // wakes it before the owner
    // The turn that sees the jump also finds the next run due.
    co_await eventually([this]() -> Task<bool> {
      history_ = co_await jobs().history("job", 100);
      co_return history_.runs.size() > 1;
    });
    for (const RunView& view : history_.runs) EXPECT_NE(view.state, "lost");
    EXPECT_EQ(starts_.size(), 1U);
    release_.set();
  });
}

TEST_F(SchedulerTest, services_that_share_tables_keep_their_jobs_apart) {
  run([this]() -> Task<> {
    co_await jobs().set_paused("job", true);
    co_await start();
    co_await start("other");
    const JobList same = co_await instances_[1].jobs->list();
    const JobList other = co_await instances_[2].jobs->list();
    EXPECT_TRUE(same.jobs.at(0).paused);
    EXPECT_FALSE(other.jobs.at(0).paused);
  });
}

TEST_F(SchedulerTest, a_damaged_row_says_how_to_reset_the_job) {
  release_.set();
  run([this]() -> Task<> {
    for (int i = 0; i < 2; ++i) {
      co_await begin_run();
      co_await expect_history("succeeded");
      co_await instances_[0].database->execute("update skerry_job set state = 'x'");
      const Result<JobList> list = co_await jobs().list().result();
      EXPECT_TRUE(!list && list.error().message().contains("delete it"));
      co_await instances_[0].database->execute("delete from skerry_job");
    }
  });
}

}  // namespace
}  // namespace skerry::schedule::internal
