// SPDX-License-Identifier: Apache-2.0
//
// What a new service adds to a project: its own files, and its lines in CMakeLists.txt and skerry.yaml.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "platform/scaffold/file_changes.h"

namespace skerry::platform::scaffold {

/// The service of `skerry new` is in src/ and tests/; those of `skerry add` are in services/NAME/.
enum class ServicePlace : std::uint8_t { kRoot, kOwnFolder };

struct ServicePlan {
  std::string name;
  std::vector<FileChange> files = {};
  std::string cmake_lines = {};
  /// What `cmake_lines` define.
  std::vector<std::string> targets = {};
  std::vector<std::string> route_prefixes = {};
  /// Shell commands that call the service through the gateway.
  std::string trial = {};
  /// The arguments of a GET call in TypeScript.
  std::string typescript_call = {};
};

/// INVALID_ARGUMENT for a name or a kind that is not allowed.
Result<ServicePlan> plan_service(const std::string& name, const std::string& kind, ServicePlace place);

/// The text of a project file with the plan's routes and service. Fails like append_to_yaml().
Result<std::string> project_file_with(const std::string& text, const ServicePlan& plan);

}  // namespace skerry::platform::scaffold
