// SPDX-License-Identifier: Apache-2.0
//
// The recorder against an instance that answers late, fails or restarts, in simulated time.
#include "platform/collector/profiles/profile_recorder.h"

#include <gtest/gtest.h>

#include <fstream>

#include "platform/collector/profiles/profile_query.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/disk/memory_disk.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/server.h"
#include "skerry/profile/internal/pprof.h"
#include "skerry/profile/testing/made_up.h"
#include "skerry/sim/simulation.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;
using profile::fixtures::Stacks;

class ProfileRecorderTest : public ::testing::Test {
 protected:
  static constexpr std::chrono::seconds kInterval{10};

  /// Returns the allocations that were stored.
  profile::Profile record(const std::function<Task<>()>& events) {
    const disk::TemporaryDirectory folder;
    const std::string file = folder.path("instances.json");
    std::ofstream(file) << R"({"services": {"cart": [{"address": "test:80", "admin_address": "test:81"}]}})";
    const auto directory = std::make_shared<discovery::Directory>(discovery::open_registry("file:" + file).value());
    const Result<> ended = simulation_.run([&]() -> Task<> {
      http::Server server([this](http::Request request) { return serve(std::move(request)); });
      co_await server.listen(simulation_.test_host().address(81));
      ProfileRecorder recorder(*store_, {.interval = kInterval}, directory);
      co_await race(directory->run(), recorder.run(), between_calm_intervals(events()));
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
    return merge_profiles(*store_, profile::kAllocsKind, {.service = "cart"}).value().profile;
  }

  Stacks allocated_{{"main;start", 1000}};
  std::chrono::seconds delay_{0};
  bool is_failing_ = false;

 private:
  static Task<> between_calm_intervals(Task<> events) {
    co_await sleep(kInterval * 3 / 2);
    co_await std::move(events);
    co_await sleep(3 * kInterval);
  }

  Task<http::Response> serve(http::Request request) {
    co_await sleep(delay_);
    if (is_failing_) co_return http::Response(500);
    profile::Profile answer = profile::fixtures::made_up(allocated_, profile::kAllocsKind);
    if (co_await request.query_param("seconds")) {
      co_await sleep(kInterval);
      answer =
          profile::changes_between(answer, profile::fixtures::made_up(allocated_, profile::kAllocsKind), kInterval);
    }
    co_return http::Response(200, profile::to_pprof(answer));
  }

  sim::Simulation simulation_;
  disk::MemoryDisk disk_;
  std::unique_ptr<ProfileStore> store_ = *ProfileStore::open(
      disk_, "profiles",
      {.retention = 24h, .service_quota_bytes = 1 << 24, .total_quota_bytes = 1 << 24, .max_services = 1});
};

TEST_F(ProfileRecorderTest, a_late_answer_neither_loses_an_allocation_nor_counts_it_twice) {
  Stacks expected;
  const profile::Profile stored = record([&]() -> Task<> {
    for (int second = 0; second < 60; ++second) {
      delay_ = second / 20 == 1 ? 12s : 0s;
      const std::string stack = "main;at_" + std::to_string(second);
      allocated_[stack] = expected[stack] = 8;
      co_await sleep(1s);
    }
  });
  EXPECT_EQ(profile::fixtures::stacks_of(stored), expected);
}

TEST_F(ProfileRecorderTest, the_next_profile_covers_the_time_of_failed_requests) {
  const profile::Profile stored = record([&]() -> Task<> {
    is_failing_ = true;
    co_await sleep(2 * kInterval);
    allocated_["main;leak"] = 8;
    co_await sleep(2 * kInterval);
    is_failing_ = false;
  });
  EXPECT_EQ(profile::fixtures::stacks_of(stored), (Stacks{{"main;leak", 8}}));
  EXPECT_EQ(std::chrono::round<std::chrono::seconds>(stored.duration), 8 * kInterval);
}

TEST_F(ProfileRecorderTest, a_restart_at_the_same_address_subtracts_nothing) {
  const profile::Profile stored = record([&]() -> Task<> {
    allocated_["main;leak"] = 8;
    co_await sleep(kInterval);
    allocated_ = {{"main;start", 2000}};
    co_await sleep(kInterval);
    allocated_["main;leak"] = 4;
  });
  EXPECT_EQ(profile::fixtures::stacks_of(stored), (Stacks{{"main;leak", 12}}));
}

}  // namespace
}  // namespace skerry::platform::collector
