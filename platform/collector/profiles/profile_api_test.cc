// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profile_api.h"

#include <gtest/gtest.h>

#include "platform/collector/profiles/profile_query.h"
#include "skerry/disk/memory_disk.h"
#include "skerry/profile/internal/pprof.h"
#include "skerry/profile/internal/profile_report.h"
#include "skerry/profile/testing/made_up.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector {
namespace {

using profile::fixtures::Stacks;

class ProfileApiTest : public ::testing::Test {
 protected:
  ProfileApiTest() { api_.add_routes(routes_); }

  // A profile of ten seconds that ends at this Unix time.
  void add(const profile::ProfileKind& kind, const std::string& instance, const std::string& version,
           std::int64_t second, const Stacks& stacks) {
    const ProfileLabels labels{std::string(kind.name), instance, version, second * 1000, 10'000};
    ASSERT_TRUE(store_->append("cart", labels, profile::to_pprof(profile::fixtures::made_up(stacks, kind))));
  }
  std::string get(const std::string& query, int status = 200) {
    const http::Response response = skerry::testing::send_request(routes_, "GET", "/api/profiles?" + query);
    EXPECT_EQ(response.status, status) << query << ' ' << response.body.bytes();
    return std::string(response.body.bytes());
  }
  profile::ProfileReport report(const std::string& query) {
    return *parse_json<profile::ProfileReport>(get("service=cart&" + query));
  }

  disk::MemoryDisk disk_;
  std::unique_ptr<ProfileStore> store_ = *ProfileStore::open(disk_, "profiles",
                                                             {.retention = std::chrono::hours(24),
                                                              .service_quota_bytes = 1 << 24,
                                                              .total_quota_bytes = 1 << 24,
                                                              .max_services = 1});
  ProfileApi api_{*store_, false};
  http::Routes routes_;
};

TEST_F(ProfileApiTest, adds_up_a_range_and_filters_it) {
  add(profile::kCpuKind, "a", "1", 100, {{"main;early", 1000}});
  add(profile::kCpuKind, "a", "1", 110, {{"GET /x|main;f", 1}, {"main;g", 2}});
  add(profile::kCpuKind, "b", "2", 120, {{"GET /x|main;f", 4}});
  add(profile::kAllocsKind, "c", "3", 120, {{"main;f", 100}});
  const profile::ProfileReport all = report("from=100&to=120");
  EXPECT_EQ(all.total, 7);
  EXPECT_EQ(all.seconds, 20);
  EXPECT_EQ(all.versions, (std::vector<std::string>{"1", "2"}));
  EXPECT_EQ(report("from=100&to=120&instance=a").total, 3);
  EXPECT_EQ(report("from=100&to=120&instance=a").instances, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(report("since=20s&to=120&version=2").total, 4);
  EXPECT_EQ(report("from=100&to=120&route=GET+/x").total, 5);
  EXPECT_EQ(report("from=100&to=120&kind=allocs").total, 100);
  EXPECT_EQ(
      profile::fixtures::stacks_of(*profile::from_pprof(get("service=cart&from=100&to=120&format=pprof&route=GET+/x"))),
      (Stacks{{"GET /x|main;f", 5}}));
}

TEST_F(ProfileApiTest, memory_in_use_is_the_last_profile_of_each_running_instance) {
  add(profile::kHeapKind, "ended", "1", 100, {{"main;leak", 1000}});
  add(profile::kHeapKind, "a", "1", 140, {{"main;leak", 10}});
  add(profile::kHeapKind, "b", "1", 145, {{"main;leak", 1}});
  add(profile::kHeapKind, "a", "1", 150, {{"main;leak", 20}});
  EXPECT_EQ(report("kind=heap&from=0").total, 21);
  EXPECT_EQ(report("kind=heap&from=0&instance=ended").total, 1000);
  EXPECT_EQ(report("kind=heap&from=0&to=140").total, 10);
  EXPECT_EQ(report("kind=heap&from=140&to=150&instance=a&base=previous").base_total, 10);
}

TEST_F(ProfileApiTest, compares_versions_and_ranges_for_the_same_time) {
  for (const int second : {110, 120, 130, 140})
    add(profile::kCpuKind, "a", "1", second, {{"main;same", 10}, {"main;slow", 1}});
  add(profile::kCpuKind, "b", "2", 150, {{"main;same", 10}, {"main;slow", 8}});
  for (const char* query :
       {"from=0&version=2&base_version=1", "from=140&to=150&base=previous", "from=140&base_from=0&base_to=140"}) {
    const profile::ProfileReport compared = report(query);
    EXPECT_EQ(compared.base_total, 11) << query;
    EXPECT_EQ(compared.top.front().name, "slow") << query;
    EXPECT_EQ(
        profile::fixtures::stacks_of(*profile::from_pprof(get(fmt::format("service=cart&format=pprof&{}", query)))),
        (Stacks{{"main;slow", 7}}));
  }
  const profile::ProfileReport alone = report("from=0&version=2&base_version=0");
  EXPECT_EQ(alone.base_total, std::nullopt);
  EXPECT_TRUE(alone.notes.at(0).contains("no stored profile to compare with"));
}

TEST_F(ProfileApiTest, estimates_a_long_range_from_all_instances) {
  for (std::int64_t i = 0; i < std::int64_t{kMaxMergedProfiles}; ++i) {
    add(profile::kCpuKind, "a", "1", 100 + i, {{"a", 10}});
    add(profile::kCpuKind, "b", "1", 100 + i, {{"b", 10}});
  }
  const profile::ProfileReport estimated = report("from=0");
  EXPECT_EQ(estimated.total, 20 * kMaxMergedProfiles);
  EXPECT_NEAR(static_cast<double>(estimated.top.at(1).self), 10 * kMaxMergedProfiles, kMaxMergedProfiles);
  EXPECT_EQ(estimated.notes.at(0), "Estimated from 500 of the 1000 profiles in this range.");
}

TEST_F(ProfileApiTest, explains_an_empty_result_and_a_wrong_parameter) {
  EXPECT_TRUE(report("").notes.at(0).contains("telemetry.profiles.enabled"));
  get("service=cart&format=pprof", 404);
  EXPECT_TRUE(get("", 400).contains("service"));
  for (const std::string_view query :
       {"since=soon", "from=9&to=1", "base=other", "base_version=1", "base_from=9&base_to=1", "x=1"}) {
    get(fmt::format("service=cart&{}", query), 400);
  }
}

}  // namespace
}  // namespace skerry::platform::collector
