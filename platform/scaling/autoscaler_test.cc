// SPDX-License-Identifier: Apache-2.0
#include "platform/scaling/autoscaler.h"

#include <gtest/gtest.h>

#include <vector>

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

/// A service whose instances are ready one decision after they were asked for. Decides once a second.
class ScaledService {
 public:
  explicit ScaledService(ScalePolicy policy = {.max = 20, .concurrency = 10, .target_utilization = 100})
      : scaler_(policy, now_) {}

  const ScaleDecision& run(int seconds, const ServiceLoad& load) {
    for (int second = 0; second < seconds; ++second) {
      now_ += 1s;
      const std::uint32_t before = scaler_.decision().instances;
      const std::uint32_t after = scaler_.decide(now_, load, before).instances;
      if (after != before) changes.push_back(after);
    }
    return scaler_.decision();
  }
  const ScaleDecision& serve(int seconds, double concurrency) { return run(seconds, {concurrency, concurrency > 0}); }

  std::vector<std::uint32_t> changes;

 private:
  Autoscaler::TimePoint now_{1000h};
  Autoscaler scaler_;
};

using Changes = std::vector<std::uint32_t>;

TEST(Autoscaler, sleeps_until_the_first_request_and_after_the_idle_timeout) {
  ScaledService service;
  EXPECT_EQ(service.serve(500, 0).reason, "no requests or events yet");
  EXPECT_EQ(service.serve(1, 0.001).instances, 1U);
  EXPECT_EQ(service.serve(59, 0).reason, "idle for 59s, which is less than the idle timeout of 60s");
  EXPECT_EQ(service.serve(1, 0).reason, "no requests or events for 60s");
  EXPECT_EQ(service.changes, (Changes{1, 0}));
}

TEST(Autoscaler, recurring_jobs_keep_one_instance) {
  ScaledService service;
  EXPECT_EQ(service.run(500, {.has_jobs = true}).reason, "it has recurring jobs, so one instance stays awake");
  EXPECT_EQ(service.changes, Changes{1});
  EXPECT_EQ(service.run(100, {.concurrency = 30, .is_active = true, .has_jobs = true}).instances, 3U);
  EXPECT_EQ(service.run(500, {.has_jobs = true}).instances, 1U);
}

TEST(Autoscaler, occasional_requests_keep_one_instance) {
  ScaledService service;
  for (int round = 0; round < 20; ++round) {
    service.serve(1, 0.01);
    service.serve(58, 0);
  }
  EXPECT_EQ(service.changes, Changes{1});
}

TEST(Autoscaler, aims_for_the_target_utilization) {
  ScaledService service({.concurrency = 50});
  const ScaleDecision& decision = service.serve(200, 105);
  EXPECT_EQ(decision.instances, 3U);
  EXPECT_EQ(decision.reason, "105.0 concurrent requests over the last 60s, with a target of 35 per instance");
  EXPECT_EQ(service.serve(200, 106).instances, 4U);
}

TEST(Autoscaler, a_moderate_rise_follows_the_stable_window) {
  ScaledService service;
  service.serve(200, 40);
  EXPECT_EQ(service.serve(10, 60).instances, 5U);
  EXPECT_FALSE(service.serve(20, 60).is_panic);
  EXPECT_EQ(service.serve(1, 60).instances, 6U);
}

TEST(Autoscaler, a_burst_follows_the_panic_window_and_is_held_for_a_stable_window) {
  ScaledService service;
  service.serve(200, 10);
  const ScaleDecision& decision = service.serve(6, 100);
  EXPECT_EQ(decision.instances, 10U);
  EXPECT_EQ(decision.reason, "a burst: 100.0 concurrent requests over the last 6s, with a target of 10 per instance");
  EXPECT_EQ(service.serve(50, 10).instances, 10U);
  EXPECT_TRUE(decision.is_panic);
  EXPECT_TRUE(decision.reason.starts_with("a recent burst needed 10")) << decision.reason;
  service.changes.clear();
  EXPECT_FALSE(service.serve(200, 10).is_panic);
  EXPECT_EQ(service.changes, (Changes{5, 2, 1}));
}

TEST(Autoscaler, the_time_asleep_does_not_dilute_a_burst) {
  ScaledService service;
  service.serve(100, 0);
  service.serve(2, 80);
  EXPECT_EQ(service.changes, (Changes{1, 8}));
}

TEST(Autoscaler, does_not_flap_around_a_threshold) {
  ScaledService service;
  service.serve(200, 29);
  service.changes.clear();
  for (int round = 0; round < 30; ++round) {
    service.serve(40, 33);
    service.serve(40, 27);
  }
  EXPECT_EQ(service.changes, Changes{4});
}

TEST(Autoscaler, stays_within_its_bounds_and_says_so) {
  ScaledService service({.min = 2, .max = 4, .concurrency = 10, .target_utilization = 100});
  EXPECT_EQ(service.serve(1, 0).instances, 2U);
  EXPECT_TRUE(service.serve(10, 1).reason.ends_with("; the minimum is 2"));
  EXPECT_TRUE(service.serve(10, 90).reason.ends_with("; 9 are needed, but the maximum is 4"));
  EXPECT_EQ(service.serve(60, 0).reason, "no requests or events for 60s; the minimum is 2");
  EXPECT_EQ(service.changes, (Changes{4, 2}));
}

TEST(Autoscaler, follows_consumer_lag_up_to_the_number_of_partitions) {
  ScaledService service;
  EXPECT_EQ(service.run(1, {.lag = {1, 4}}).reason, "1 waiting event, with a threshold of 10 per instance");
  EXPECT_EQ(service.run(1, {.lag = {21, 4}}).instances, 3U);
  EXPECT_TRUE(service.run(1, {.lag = {5000, 4}}).reason.ends_with("each of the 4 partitions"));
  EXPECT_EQ(service.run(59, {.lag = {1, 4}}).reason, "the load needs 1, but needed 4 within the last 60s");
  service.run(300, {.lag = {1, 4}});
  service.run(60, {.lag = {0, 4}});
  EXPECT_EQ(service.changes, (Changes{1, 3, 4, 2, 1, 0}));
}

TEST(Autoscaler, decides_often_enough_for_its_window_and_idle_timeout) {
  EXPECT_EQ(Autoscaler({}, {}).interval(), 1s);
  EXPECT_EQ(Autoscaler({.idle_timeout = 200ms}, {}).interval(), 50ms);
  EXPECT_EQ(Autoscaler({.window = 10ms}, {}).interval(), 10ms);
}

}  // namespace
}  // namespace skerry::platform
