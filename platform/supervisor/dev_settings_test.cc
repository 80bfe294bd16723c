// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/dev_settings.h"

#include <gtest/gtest.h>

#include "platform/project/supervision.h"

namespace skerry::platform {
namespace {

TEST(DevSettings, only_production_restarts_a_hung_service_by_default) {
  const auto timeout = [](bool is_production, const std::string& defaults) {
    DevOptions options;
    options.project_file = "skerry.yaml";
    options.is_production = is_production;
    const ProjectFile project =
        combine_settings(parse_project_file("services: [{name: a, command: x}]\n" + defaults), options, {})
            .value()
            .project;
    return supervision_of(project, project.services.at(0)).unresponsive_timeout.count();
  };
  EXPECT_EQ(timeout(false, ""), 0);
  EXPECT_EQ(timeout(true, ""), 60'000);
  EXPECT_EQ(timeout(true, "service_defaults: {unresponsive_timeout: 0}"), 0);
}

}  // namespace

}  // namespace skerry::platform
