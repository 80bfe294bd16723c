// SPDX-License-Identifier: Apache-2.0
//
// Rules for accepting offset commits.
#include "platform/kafka/testing/group_fixture.h"

namespace skerry::platform::kafka {
namespace {

TEST(GroupCommit, current_member_can_commit_and_refreshes_session) {
  Groups groups(kNoDelay);
  const StableGroup group = make_stable(groups, 1);
  groups.pass(9s);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation), ErrorCode::kNone);
  groups.pass(9s);
  EXPECT_TRUE(groups.has(group.ids[0]));
}

TEST(GroupCommit, rejects_unknown_members_and_wrong_generations) {
  Groups groups(kNoDelay);
  const StableGroup group = make_stable(groups, 1);
  EXPECT_EQ(groups.commit("who", group.generation), ErrorCode::kUnknownMemberId);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation - 1), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation + 1), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(groups.commit(group.ids[0], kNoGeneration), ErrorCode::kIllegalGeneration);
}

TEST(GroupCommit, members_can_commit_while_preparing_rebalance) {
  Groups groups(kNoDelay);
  const StableGroup group = make_stable(groups, 1);
  groups.join({.client = "b"});
  ASSERT_EQ(groups.state(), GroupState::kPreparingRebalance);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation), ErrorCode::kNone);
}

TEST(GroupCommit, once_the_next_generation_has_begun_the_previous_one_cannot_commit) {
  Groups groups(kNoDelay);
  const StableGroup group = make_stable(groups, 1);
  groups.join({.member_id = group.ids[0]});
  ASSERT_EQ(groups.state(), GroupState::kCompletingRebalance);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation), ErrorCode::kIllegalGeneration);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation + 1), ErrorCode::kRebalanceInProgress);
}

TEST(GroupCommit, non_members_can_commit_only_to_empty_group) {
  Groups groups(kNoDelay);
  EXPECT_EQ(groups.commit("", kNoGeneration), ErrorCode::kNone) << "no group at all";
  EXPECT_EQ(groups.table.check_commit({"", kNoGeneration, "", {}}, groups.now), ErrorCode::kNone);
  const StableGroup group = make_stable(groups, 1);
  EXPECT_EQ(groups.commit("", kNoGeneration), ErrorCode::kUnknownMemberId);
  groups.leave_one(group.ids[0]);
  EXPECT_EQ(groups.commit("", kNoGeneration), ErrorCode::kNone);
}

TEST(GroupCommit, rejects_member_of_nonexistent_group) {
  Groups groups(kNoDelay);
  EXPECT_EQ(groups.commit("who", 3), ErrorCode::kIllegalGeneration);
  const StableGroup group = make_stable(groups, 1);
  groups.pass(10s);
  EXPECT_EQ(groups.state(), GroupState::kEmpty);
  EXPECT_EQ(groups.commit(group.ids[0], group.generation), ErrorCode::kUnknownMemberId);
}

}  // namespace
}  // namespace skerry::platform::kafka
