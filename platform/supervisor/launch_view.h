// SPDX-License-Identifier: Apache-2.0
//
// How a service is started, without its secrets: the response of GET /api/project/services/{name}/launch. Pure.
//
// A value appears only as the project file writes it, with its references unexpanded, or if the platform has made it.
// What looks like a secret even so is replaced by kHiddenValue.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/project/project_file.h"
#include "platform/supervisor/launch_plan.h"

namespace skerry::platform {

inline constexpr std::string_view kHiddenValue = "(hidden)";

struct ShownVariable {
  std::string name;
  std::string value;
  /// "project", "env_file", "release", "platform" or "inherited".
  std::string source;
};
BOOST_DESCRIBE_STRUCT(ShownVariable, (), (name, value, source))

struct LaunchView {
  /// The file that is executed.
  std::string program;
  /// The service's `program` or `command`.
  std::vector<std::string> command = {};
  std::string working_directory = {};
  std::vector<ShownVariable> environment = {};
};
BOOST_DESCRIBE_STRUCT(LaunchView, (), (program, command, working_directory, environment))

LaunchView launch_view(const LaunchPlan& plan, const ProjectSource& source, const Environment& inherited);

/// Whether the view would hide any part of this value.
bool may_hold_secret(std::string_view name, std::string_view value);

/// The values of the variables whose names suggest a secret, and the passwords in URLs. Short values and paths are left
/// out, because they would hide ordinary words.
std::set<std::string> secret_values_in(const Environment& environment);

}  // namespace skerry::platform
