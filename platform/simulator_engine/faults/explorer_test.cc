// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/explorer.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace skerry::platform::simulator {
namespace {

Experience calm_experience() {
  Experience calm{.busy_ms = 500};
  for (const char* verb : {"answered", "request", "repeatable", "publish", "committing", "point"})
    calm.moments["a"][moment_name(verb, "GET /x/{id}:y,z")] = 3;
  return calm;
}

std::set<FaultKind> kinds_planned() {
  const Targets targets{{"a"}, {"_broker"}, {"a"}, {"a"}, {"a"}, {2, 3}};
  Explorer explorer(targets, {.without_faults = {FaultKind::kPause}, .max_sweep_faults = 6}, calm_experience());
  std::set<FaultKind> kinds;
  for (std::uint64_t seed = 0; seed < 400; ++seed) {
    const Schedule schedule = explorer.plan(seed).value();
    explorer.learn({});
    EXPECT_EQ(parse_schedule(to_string(schedule)), schedule) << to_string(schedule);
    EXPECT_LE(schedule.faults.size(), 8U) << "six, a release and a rollback";
    for (const Fault& fault : schedule.faults) kinds.insert(fault.kind);
  }
  return kinds;
}

TEST(Explorer, plans_every_allowed_fault_as_a_schedule_that_survives_its_text) {
  const std::set<FaultKind> all = kinds_planned();
  EXPECT_EQ(all.size(), kind_traits().size() - 2);
  EXPECT_FALSE(all.contains(FaultKind::kPause));
  EXPECT_FALSE(all.contains(FaultKind::kFewDescriptors)) << "it needs its option";
}

TEST(Explorer, waits_for_results_and_then_strikes_where_a_run_has_found_something_new) {
  Explorer explorer({{"a"}, {"_broker"}}, {.max_sweep_faults = 0}, calm_experience());
  std::uint64_t seed = 1;
  while (explorer.plan(seed)) ++seed;
  EXPECT_EQ(seed, 5U);
  explorer.learn({.firsts = {{"a", "commit/rare", 2, "", 1}}, .struck = {"pause:a:time:5:10", "reset:a:time:9:0"}});
  bool is_extended = false;
  for (; seed < 20; ++seed) {
    is_extended |= to_string(explorer.plan(seed).value()).starts_with("1,pause:a:time:5:10,crash:a:commit/rare:2:");
    explorer.learn({});
  }
  EXPECT_TRUE(is_extended);
}

TEST(Explorer, sweeps_try_each_small_fault_at_each_of_many_moments_soon) {
  Experience calm{.busy_ms = 500};
  for (int table = 0; table < 25; ++table) calm.moments["a"][moment_name("committing", std::to_string(table))] = 4;
  const auto unknown_commits = [&](const sim::SystemOptions& options) {
    Explorer explorer({.services = {"a"}, .servers = {"_broker"}}, options, calm);
    std::set<std::string> moments;
    for (std::uint64_t seed = 0; seed < 10; ++seed) {
      const Schedule schedule = explorer.plan(seed).value();
      explorer.learn({});
      EXPECT_LE(std::ssize(schedule.faults), std::max(options.max_faults, options.max_sweep_faults));
      for (const Fault& fault : schedule.faults) {
        if (fault.kind == FaultKind::kUnknownCommit) moments.insert(fault.moment);
      }
    }
    return moments.size();
  };
  EXPECT_EQ(unknown_commits({}), 25U);
  EXPECT_LT(unknown_commits({.max_sweep_faults = 0}), 15U);
  EXPECT_LT(unknown_commits({.max_sweep_faults = 8}), 25U);
}

TEST(Explorer, sweeps_kill_and_freeze_each_service_right_after_its_actions) {
  Experience calm{.busy_ms = 500};
  for (const char* service : {"a", "b", "c"})
    calm.moments[service] = {{"commit/x", 4}, {"commit/y", 4}, {"called/z", 4}, {"answered/w", 4}};
  Explorer explorer({.services = {"a", "b", "c"}, .servers = {"_broker"}}, {}, calm);
  std::set<std::string> struck;
  for (std::uint64_t seed = 0; seed < 6; ++seed) {
    const Schedule schedule = explorer.plan(seed).value();
    for (const Fault& fault : schedule.faults) {
      const bool is_wanted = fault.kind == FaultKind::kCrash || (fault.kind == FaultKind::kPause && fault.ms >= 10'000);
      if (is_wanted && (fault.moment.starts_with("commit/") || fault.moment == "called/z"))
        struck.insert(fmt::format("{} {} {}", name_of(fault.kind), fault.service, fault.moment));
    }
    explorer.learn({});
  }
  EXPECT_GE(struck.size(), 16U) << "of 18";
}

TEST(Explorer, the_first_runs_have_each_general_kind_of_fault_twice) {
  const Targets targets{.services = {"a"}, .servers = {"_broker"}};
  Explorer explorer(targets, {}, calm_experience());
  std::multiset<FaultKind> kinds;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    const Schedule schedule = explorer.plan(seed).value();
    for (const Fault& fault : schedule.faults) kinds.insert(fault.kind);
    explorer.learn({});
  }
  for (const FaultKind kind : {FaultKind::kPowerCut, FaultKind::kPartition, FaultKind::kDelay, FaultKind::kReset,
                               FaultKind::kSlowDisk, FaultKind::kClockSkew, FaultKind::kRestart})
    EXPECT_GE(kinds.count(kind), 2U) << name_of(kind);
}

TEST(Explorer, restarts_instances_with_clocks_that_are_hours_wrong_either_way) {
  Explorer explorer({.services = {"a", "b"}, .servers = {"_broker"}}, {.max_clock_error = std::chrono::hours(6)},
                    calm_experience());
  std::set<bool> directions;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    const std::vector<Fault> faults = explorer.plan(seed).value().faults;
    explorer.learn({});
    for (std::size_t i = 0; i + 1 < faults.size(); ++i) {
      if (is_skew(faults[i].kind) && std::abs(faults[i].ms) >= 3 * 3'600'000 &&
          faults[i + 1].kind == FaultKind::kRestart)
        directions.insert(faults[i].ms < 0);
    }
  }
  EXPECT_EQ(directions.size(), 2U);
}

TEST(Explorer, restarts_instances_with_few_descriptors) {
  Explorer explorer({.services = {"a", "b"}, .servers = {"_broker"}}, {.few_descriptors = true}, calm_experience());
  int restarts = 0;
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    const Schedule schedule = explorer.plan(seed).value();
    explorer.learn({});
    EXPECT_EQ(parse_schedule(to_string(schedule)), schedule);
    for (std::size_t i = 0; i + 1 < schedule.faults.size(); ++i) {
      if (schedule.faults[i].kind == FaultKind::kFewDescriptors && schedule.faults[i + 1].kind == FaultKind::kRestart)
        ++restarts;
    }
  }
  EXPECT_GT(restarts, 2);
}

TEST(Explorer, aims_only_at_the_moments_of_the_users_who_take_part) {
  Experience calm{.moments = {{"a", {{"commit/x", 1}, {"commit/y", 1}}}}, .busy_ms = 500};
  calm.of_users = {{{"a", {{"commit/x", 1}}}}, {{"a", {{"commit/y", 1}}}}};
  Explorer explorer({.services = {"a"}, .servers = {"_broker"}, .user_groups = {1, 1}}, {}, calm);
  int subsets = 0;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    const std::string text = to_string(explorer.plan(seed).value());
    explorer.learn({});
    if (!text.ends_with("users:0")) continue;
    ++subsets;
    EXPECT_FALSE(text.contains("commit/y")) << text;
  }
  EXPECT_GT(subsets, 5);
}

}  // namespace
}  // namespace skerry::platform::simulator
