// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/job_wait.h"

#include <gtest/gtest.h>

namespace skerry::platform::deploy {
namespace {

JobState state_with(const std::string& status) {
  return state_of_job(R"({"items": [{"metadata": {"name": "seed-1"}, "status": )" + status + "}]}").value();
}

TEST(JobWait, only_a_true_condition_ends_a_job) {
  EXPECT_EQ(state_with(R"({"failed": 2})"), JobState::kRunning);
  EXPECT_EQ(state_with(R"({"conditions": [{"type": "Complete", "status": "False"}]})"), JobState::kRunning);
  EXPECT_EQ(state_with(R"({"conditions": [{}, {"type": "Complete", "status": "True"}]})"), JobState::kComplete);
  EXPECT_EQ(state_with(R"({"conditions": [{"type": "Failed", "status": "True"}]})"), JobState::kFailed);
}

TEST(JobWait, a_deleted_job_is_replaced_only_if_the_latest_release_lacks_it) {
  EXPECT_EQ(state_of_job(R"({"items": []})").value(), JobState::kMissing);
  EXPECT_FALSE(state_of_job("<html>"));
  const std::string current = R"({"data": {"order-migrate": "order-migrate-2"}})";
  EXPECT_EQ(state_of_missing_job(current, "order-migrate-2").value(), JobState::kMissing);
  EXPECT_EQ(state_of_missing_job(current, "order-migrate-1").value(), JobState::kReplaced);
  EXPECT_EQ(state_of_missing_job(current, "seed-1").value(), JobState::kReplaced);
  EXPECT_FALSE(state_of_missing_job("<html>", "seed-1"));
}

}  // namespace
}  // namespace skerry::platform::deploy
