// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/table_plan.h"

#include <gtest/gtest.h>

namespace skerry::platform::data_move {
namespace {

std::string planned(const std::string& table, const std::vector<SourceColumn>& columns, const TargetTables& target) {
  const Result<TablePlan> plan = plan_table(table, columns, target);
  if (!plan) return plan.error().message();
  std::string text = plan->target + ":";
  for (const TargetColumn& column : plan->written) text += " " + column.name;
  return text;
}

TEST(TablePlan, matches_names_in_any_case_and_leaves_out_generated_columns) {
  const TargetTables target{{"users", {{"username"}, {"userName"}, {"age"}, {.name = "lower", .is_generated = true}}}};
  EXPECT_EQ(planned("Users", {{"AGE"}, {"userName"}, {"lower"}, {.name = "upper", .is_generated = true}}, target),
            "users: age userName");
}

TEST(TablePlan, refuses_to_leave_data_behind) {
  const TargetTables target{{"users", {{"name"}}}};
  EXPECT_TRUE(planned("posts", {{"name"}}, target).contains("no table posts"));
  EXPECT_TRUE(planned("users", {{"name"}, {"age"}}, target).contains("no column age"));
}

TEST(TablePlan, only_the_outbox_gains_columns_among_the_librarys_tables) {
  const TargetTables target{{"skerry_outbox", {{"lane"}, {"record"}, {"shard"}}},
                            {"skerry_retries", {{"lane"}, {"era"}}}};
  EXPECT_EQ(planned("skerry_outbox", {{"record"}}, target), "skerry_outbox: record shard lane");
  EXPECT_TRUE(planned("skerry_retries", {{"lane"}}, target).contains("an older Skerry"));
}

}  // namespace
}  // namespace skerry::platform::data_move
