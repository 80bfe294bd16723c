// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/host_problems.h"

#include <gtest/gtest.h>

namespace skerry::platform::hosts {
namespace {

using dashboard::Role;
using dashboard::Severity;

std::vector<HostStatus> three_equal_hosts() {
  const HostReport same{.version = "1.0", .project = "aaaaaaaa00", .releases = {{"web", ""}}};
  return {{.name = "a", .is_this = true, .report = same}, {.name = "b", .report = same}, {.name = "c", .report = same}};
}

TEST(HostProblems, equal_hosts_have_none) { EXPECT_TRUE(problems_of(three_equal_hosts()).empty()); }

TEST(HostProblems, a_host_that_stops_answering_and_is_then_lost_is_one_problem) {
  std::vector<HostStatus> hosts = three_equal_hosts();
  hosts[0].address = "10.0.0.1";
  hosts[2].address = "10.0.0.3";
  hosts[1] = {.name = "b", .address = "10.0.0.2", .state = HostState::kUnreachable, .reason = "timeout"};
  const auto first = problems_of(hosts);
  hosts[1].state = HostState::kLost;
  const auto second = problems_of(hosts);
  ASSERT_EQ(first.size(), 1U);
  ASSERT_EQ(second.size(), 1U);
  EXPECT_EQ(first[0].id, second[0].id);
  EXPECT_EQ(second[0].severity, Severity::kCritical);
  EXPECT_EQ(second[0].role, Role::kNotice);
  hosts[1].state = HostState::kStopped;
  EXPECT_EQ(problems_of(hosts).at(0).severity, Severity::kWarning);
}

TEST(HostProblems, the_lack_of_an_address_counts_only_beside_a_host_that_has_one) {
  std::vector<HostStatus> hosts = three_equal_hosts();
  hosts[1].report.reset();
  EXPECT_TRUE(problems_of(hosts).empty());
  hosts[0].address = "10.0.0.1";
  hosts[2].address = "10.0.0.3";
  const auto found = problems_of(hosts);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].title, "The host b runs without --host-address");
  hosts[1].state = HostState::kLost;
  EXPECT_EQ(problems_of(hosts).at(0).severity, Severity::kError);
}

TEST(HostProblems, a_difference_names_who_has_what) {
  std::vector<HostStatus> hosts = three_equal_hosts();
  hosts[2].report =
      HostReport{.version = "1.0", .project = "aaaaaaaa00", .releases = {{"web", "0123456789"}, {"new", ""}}};
  const auto found = problems_of(hosts);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].cause, "a and b have the project's own; c has 01234567. Release the same one on each");
}

TEST(HostProblems, two_full_disks_are_two_problems) {
  std::vector<HostStatus> hosts = three_equal_hosts();
  for (HostStatus& host : hosts) {
    host.report = HostReport{
        .version = "1.0", .problems = {{.id = "disk//", .title = "Full", .role = Role::kShared, .about = "the disk"}}};
  }
  const auto found = problems_of(hosts);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_NE(found[0].id, found[1].id);
  EXPECT_EQ(found[1].title, "Full on c");
  EXPECT_EQ(found[1].about, "the disk of c");
}

}  // namespace
}  // namespace skerry::platform::hosts
