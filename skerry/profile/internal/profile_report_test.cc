// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/profile_report.h"

#include <gtest/gtest.h>

#include "skerry/profile/testing/made_up.h"

namespace skerry::profile {
namespace {

std::vector<std::string> boxes_of(const ProfileReport& report) {
  std::vector<std::string> boxes;
  for (const std::vector<std::int64_t>& node : report.flame->nodes) {
    const std::string& name = report.flame->functions[static_cast<std::size_t>(node[1])].name;
    boxes.push_back(fmt::format("{} {} {} {}", node[0], name, node[2], node[3]));
  }
  return boxes;
}

TEST(ProfileReport, has_the_top_functions_and_the_tree_in_the_order_of_names) {
  const Profile profile =
      fixtures::made_up({{"GET /a|main;walk;walk", 30}, {"GET /b|main;walk;add", 50}, {"main;add", 1}});
  const ProfileReport report = report_of(profile, nullptr, {});
  EXPECT_EQ(report.total, 81);
  EXPECT_EQ(boxes_of(report),
            (std::vector<std::string>{"0 main 81 0", "1 add 1 0", "1 walk 80 0", "2 add 50 0", "2 walk 30 0"}));
  EXPECT_EQ(to_json(report.top[0]),
            to_json(TopFunction{"add", "src/add.cc", 3, 51, 51, {}, {}, {"walk", "main"}, "GET /b"}));
  EXPECT_EQ(report.top[1].total, 80) << "a recursive function counts once";
  EXPECT_EQ(report.top.size(), 2);

  const ProfileReport one_route = report_of(profile, nullptr, {.route = "GET /a"});
  EXPECT_EQ(one_route.total, 30);
  EXPECT_EQ(to_json(one_route.routes), R"([{"route":"GET /b","total":50},{"route":"GET /a","total":30}])");
  EXPECT_EQ(report_of(profile, nullptr, {.objects = true}).total, 3);
}

TEST(ProfileReport, names_the_call_by_which_the_service_reached_a_library) {
  const ProfileReport report = report_of(fixtures::made_up({{"main;rank;skerry::sorted;std::sort", 1}}), nullptr, {});
  EXPECT_EQ(to_json(report.top.at(0).called_from),
            R"({"name":"rank","file":"src/rank.cc","line":2,"owner":"service"})");
  EXPECT_FALSE(report_of(fixtures::made_up({{"main;skerry::wait", 1}}), nullptr, {}).top.at(0).called_from);
  EXPECT_FALSE(report_of(fixtures::made_up({{"libstdc++-v3/thread;skerry::wait", 1}}), nullptr, {}).top[0].called_from);
  EXPECT_EQ(report.flame->functions.at(2).owner, "skerry");
  EXPECT_EQ(report.flame->functions.at(3).owner, "library");
}

TEST(ProfileReport, ranks_a_difference_by_its_size) {
  const Profile before = fixtures::made_up({{"main;same", 100}, {"main;gone", 20}, {"main;grown", 5}});
  const Profile after = fixtures::made_up({{"main;same", 100}, {"main;grown", 35}});
  const ProfileReport report = report_of(after, &before, {});
  EXPECT_EQ(report.base_total, 125);
  EXPECT_EQ(report.top[0].name, "grown");
  EXPECT_EQ(report.top[1].name, "gone");
  EXPECT_EQ(report.top[1].base_self, 20);
  EXPECT_EQ(boxes_of(report),
            (std::vector<std::string>{"0 main 135 125", "1 gone 0 20", "1 grown 35 5", "1 same 100 100"}));
}

TEST(ProfileReport, leaves_out_the_narrowest_boxes) {
  fixtures::Stacks stacks{{"main;zzz;wide", 2}};
  for (std::size_t i = 0; i < kMaxFlameNodes; ++i) stacks["main;f" + std::to_string(i)] = 1;
  const ProfileReport report = report_of(fixtures::made_up(stacks), nullptr, {});
  EXPECT_EQ(report.flame->nodes.size(), kMaxFlameNodes);
  EXPECT_EQ(boxes_of(report).back(), "2 wide 2 0");
  EXPECT_EQ(report.total, kMaxFlameNodes + 2);
}

TEST(ProfileView, names_a_wrong_parameter) {
  for (const std::string_view text : {"kind=wall", "format=svg", "objects=1", "limit=0", "limit=1001", "rout=x"}) {
    const Result<ProfileView> view = ProfileView::read(*http::Query::parse(text), {"service"});
    ASSERT_FALSE(view) << text;
    EXPECT_TRUE(view.error().message().contains(text.substr(0, text.find('=')))) << view.error().message();
  }
}

}  // namespace
}  // namespace skerry::profile
