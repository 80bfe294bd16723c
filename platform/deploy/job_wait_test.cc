// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/job_wait.h"

#include <gtest/gtest.h>

namespace skerry::platform::deploy {
namespace {

JobState state_with(const std::string& status, std::string_view name = "seed-1") {
  return state_of_job(R"({"items": [{"metadata": {"name": "seed-1"}, "status": )" + status + "}]}", name).value();
}

TEST(JobWait, only_a_true_condition_ends_a_job) {
  EXPECT_EQ(state_with(R"({"failed": 2})"), JobState::kRunning);
  EXPECT_EQ(state_with(R"({"conditions": [{"type": "Complete", "status": "False"}]})"), JobState::kRunning);
  EXPECT_EQ(state_with(R"({"conditions": [{}, {"type": "Complete", "status": "True"}]})"), JobState::kComplete);
  EXPECT_EQ(state_with(R"({"conditions": [{"type": "Failed", "status": "True"}]})"), JobState::kFailed);
}

TEST(JobWait, the_success_of_another_release_does_not_count) {
  EXPECT_EQ(state_with(R"({"conditions": [{"type": "Complete", "status": "True"}]})", "seed-2"), JobState::kReplaced);
  EXPECT_EQ(state_of_job(R"({"items": []})", "seed-1").value(), JobState::kMissing);
  EXPECT_FALSE(state_of_job("<html>", "seed-1"));
}

}  // namespace
}  // namespace skerry::platform::deploy
