// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/reconciliation.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace skerry::platform {
namespace {

InstanceFacts launching(std::uint32_t number) { return {.number = number}; }
InstanceFacts serving(std::uint32_t number) { return {.number = number, .is_serving = true, .was_ready = true}; }
InstanceFacts unstartable(std::uint32_t number) { return {.number = number, .has_failed_to_start = true}; }
InstanceFacts retiring(std::uint32_t number) { return {.number = number, .was_ready = true, .is_retiring = true}; }
InstanceFacts outdated(std::uint32_t number) {
  return {.number = number, .is_serving = true, .was_ready = true, .is_outdated = true};
}

/// "-1+2?3" retires the first instance, starts the second, and starts the third as a candidate.
std::string steps_for(const ServiceGoal& goal, std::vector<InstanceFacts> instances) {
  const Reconciliation decided = reconcile_instances(goal, std::move(instances));
  std::string steps;
  for (const std::uint32_t number : decided.retire) steps.append("-").append(std::to_string(number));
  for (const std::uint32_t number : decided.start) steps.append("+").append(std::to_string(number));
  for (const std::uint32_t number : decided.start_candidates) steps.append("?").append(std::to_string(number));
  return steps;
}

TEST(Reconciliation, candidates_run_beside_the_desired_instances_under_numbers_of_their_own) {
  const InstanceFacts candidate{.number = 2, .is_serving = true, .was_ready = true, .is_candidate = true};
  EXPECT_EQ(steps_for({.candidates = 1}, {serving(1)}), "?2");
  EXPECT_EQ(steps_for({.planned = 2, .candidates = 2}, {serving(1), candidate}), "+3?4");
  EXPECT_EQ(steps_for({}, {serving(1), candidate}), "-2");
  EXPECT_EQ(steps_for({.is_off = true, .candidates = 1}, {serving(1), candidate}), "-1-2");
}

TEST(Reconciliation, promoted_candidates_outlast_the_outdated_instances) {
  const ServiceGoal goal{.planned = 2, .starts_first = true};
  EXPECT_EQ(steps_for(goal, {outdated(1), outdated(2), serving(3), serving(4)}), "-2");
}

TEST(Reconciliation, a_frozen_service_retires_nothing_unless_it_is_stopped) {
  EXPECT_EQ(steps_for({.is_frozen = true}, {outdated(1), serving(2)}), "");
  EXPECT_EQ(steps_for({.planned = 2, .is_frozen = true}, {serving(1)}), "+2");
  EXPECT_EQ(steps_for({.is_off = true, .is_frozen = true}, {serving(1)}), "-1");
}

TEST(Reconciliation, a_stop_overrides_the_operators_number_which_overrides_the_plan) {
  EXPECT_EQ(steps_for({.planned = 3, .pinned = 2}, {serving(1)}), "+2");
  EXPECT_EQ(steps_for({.planned = 3, .pinned = 2, .is_off = true}, {serving(1)}), "-1");
}

TEST(Reconciliation, starts_the_lowest_free_numbers_unless_held) {
  EXPECT_EQ(steps_for({.planned = 4}, {serving(2), serving(5)}), "+1+3");
  EXPECT_EQ(steps_for({.planned = 4, .is_held = true}, {}), "");
}

TEST(Reconciliation, scaling_in_keeps_the_serving_instances_with_the_lowest_numbers) {
  EXPECT_EQ(steps_for({.planned = 2}, {launching(1), serving(2), serving(3)}), "-1");
  EXPECT_EQ(steps_for({.planned = 2}, {serving(1), serving(2), serving(3)}), "-3");
}

TEST(Reconciliation, a_successor_waits_for_a_stopping_instance_unless_the_autoscaler_has_room) {
  EXPECT_EQ(steps_for({}, {retiring(1)}), "");
  EXPECT_EQ(steps_for({.max_instances = 2}, {retiring(1)}), "+2");
}

TEST(Reconciliation, stop_first_replaces_one_instance_at_a_time) {
  const ServiceGoal goal{.planned = 2};
  EXPECT_EQ(steps_for(goal, {outdated(1), outdated(2)}), "-1");
  EXPECT_EQ(steps_for(goal, {retiring(1), outdated(2)}), "");
  EXPECT_EQ(steps_for(goal, {outdated(2)}), "+1");
  EXPECT_EQ(steps_for(goal, {unstartable(1), outdated(2)}), "");
  EXPECT_EQ(steps_for(goal, {serving(1), outdated(2)}), "-2");
  EXPECT_TRUE(reconcile_instances(goal, {serving(1), outdated(2)}).repeats);
}

TEST(Reconciliation, start_first_keeps_the_old_instance_until_the_new_one_is_ready) {
  const ServiceGoal goal{.starts_first = true};
  EXPECT_EQ(steps_for(goal, {outdated(1)}), "+2");
  EXPECT_EQ(steps_for(goal, {outdated(1), launching(2)}), "");
  EXPECT_EQ(steps_for(goal, {outdated(1), unstartable(2)}), "");
  EXPECT_EQ(steps_for(goal, {outdated(1), serving(2)}), "-1");
  EXPECT_EQ(steps_for(goal, {serving(2)}), "");
}

TEST(Reconciliation, the_last_instance_waits_for_the_activator) {
  EXPECT_EQ(steps_for({.planned = 0, .awaits_activator = true}, {serving(1), serving(2)}), "-2");
  EXPECT_EQ(steps_for({.planned = 0, .awaits_activator = true}, {outdated(1)}), "");
  EXPECT_EQ(steps_for({.planned = 0}, {serving(1)}), "-1");
  EXPECT_EQ(steps_for({.is_off = true, .awaits_activator = true}, {serving(1)}), "-1");
}

TEST(Reconciliation, lists_the_activator_from_falling_asleep_until_an_instance_serves) {
  EXPECT_TRUE(reconcile_instances({.planned = 0}, {serving(1)}).lists_activator);
  EXPECT_TRUE(reconcile_instances({}, {launching(1)}).lists_activator);
  EXPECT_FALSE(reconcile_instances({}, {serving(1)}).lists_activator);
  EXPECT_FALSE(reconcile_instances({.is_off = true}, {}).lists_activator);
}

TEST(Reconciliation, holds_requests_only_in_the_gap_of_a_restart) {
  const ServiceGoal goal{.is_restarting = true};
  EXPECT_TRUE(reconcile_instances(goal, {outdated(1)}).holds_requests);
  EXPECT_TRUE(reconcile_instances(goal, {launching(1)}).holds_requests);
  EXPECT_FALSE(reconcile_instances(goal, {unstartable(1)}).holds_requests);
  EXPECT_FALSE(reconcile_instances(goal, {serving(1)}).is_restarting);
  EXPECT_FALSE(reconcile_instances({}, {launching(1)}).holds_requests);
}

}  // namespace
}  // namespace skerry::platform
