// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/service_change.h"

#include <gtest/gtest.h>

#include "platform/project/project_file.h"

namespace skerry::platform {
namespace {

std::optional<ServiceChange> change_of_keys(const std::string& before, const std::string& after) {
  const auto entry = [](const std::string& keys) {
    return parse_project_file("services: [{name: a, command: x, " + keys + "}]").value().services.at(0);
  };
  return change_between(entry(before), entry(before).env, entry(after), entry(after).env);
}

TEST(ServiceChange, another_spelling_is_no_change) {
  EXPECT_FALSE(
      change_of_keys("env: [A=1], limits: {memory: 1GiB}", "limits: {memory: 1024MiB}, env: {A: 1}, restart: always"));
}

TEST(ServiceChange, names_the_keys_but_no_values) {
  EXPECT_EQ(change_of_keys("env: [A=1, B=2, C=3]", "env: [B=2, C=secret, D=4], instances: 2")->description,
            "replace the instances of a, one at a time (changed: env.A, env.C, env.D, instances)");
}

TEST(ServiceChange, disturbs_the_service_no_more_than_needed) {
  EXPECT_EQ(change_of_keys("instances: 1", "instances: 3")->action, ChangeAction::kAdjust);
  EXPECT_EQ(change_of_keys("scale: {min: 1}", "scale: {min: 2, max: 3}")->action, ChangeAction::kAdjust);
  EXPECT_EQ(change_of_keys("limits: {cpus: 1}", "limits: {cpus: 2}")->action, ChangeAction::kReplace);
  EXPECT_EQ(change_of_keys("scale: {min: 1}", "scale: {min: 0}")->action, ChangeAction::kAdjust);
  EXPECT_EQ(change_of_keys("health_check: tcp", "health_check: grpc")->action, ChangeAction::kRecreate);
}

}  // namespace

}  // namespace skerry::platform
