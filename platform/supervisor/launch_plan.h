// SPDX-License-Identifier: Apache-2.0
//
// A LaunchPlan says how the supervisor runs each instance of a service. To give services a variable, or to wrap their
// command, add a step to plan_launch().
#pragma once

#include <optional>

#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/supervised_instance.h"
#include "skerry/discovery/instance_traits.h"

namespace skerry::platform {

struct LaunchPlan {
  /// Without a label. `instance.program` has the path, the arguments and the environment.
  InstanceOptions instance;
  /// See registers_itself().
  bool registers_itself = true;
  /// If unset, a program that registers itself is probed at its admin address, and any other is not probed or
  /// registered at all.
  std::optional<discovery::HealthCheck> health_check = {};
  /// What the supervisor registers.
  discovery::InstanceTraits traits = {};
  /// See speaks_http1().
  bool speaks_http1 = false;
  /// What the plan was made from.
  ServiceEntry entry = {};
  /// The path of releasable_program(entry), or empty.
  std::string own_program = {};
};

/// A program or a folder that has been released with its settings, and runs in place of the project file's.
struct ProgramVersion {
  /// Zero stands for the project file's program.
  std::uint32_t number = 0;
  /// The program or the folder. Empty: the project file's program.
  std::string path = {};
  /// The releasable_program() that it replaces. It does not apply to a service that names another.
  std::string replaces = {};
  /// What a service that has not taken the latest project file yet calls the same program.
  std::optional<std::string> former_name = {};
  /// A folder takes the place of the working directory.
  bool is_folder = false;
  /// They override the project file's. See InstanceOptions::released_variables.
  Environment variables = {};
};

/// The file that a release replaces, as the project file writes it: the `program`, or the first word of a `command` if
/// that is a path. Otherwise empty.
std::string releasable_program(const ServiceEntry& service);

/// Where a released folder must have the service's program. Empty if the command does not start with a relative path.
std::string program_in(const std::string& folder, const ServiceEntry& service);

/// Precondition: the version is zero, or replaces the plan's program.
LaunchPlan with_version(LaunchPlan plan, const ProgramVersion& version);

/// Changes nothing for a service without `slots`.
LaunchPlan in_slot(LaunchPlan plan, std::uint32_t index);

/// Whether the service's processes register under SKERRY_INSTANCE, serve HTTP/2 and have an admin listener, as those
/// that use the Skerry library do. The supervisor registers the others.
bool registers_itself(const ServiceEntry& service);

/// Whether the gateway calls the service over HTTP/1.1.
bool speaks_http1(const ServiceEntry& service);

/// Like service_environment(), with the further variables of a command.
ProcessOptions launch_environment(const DevSettings& settings, const ServiceEntry& service, const Endpoints& endpoints);

/// NOT_FOUND if the program or the working directory does not exist.
Result<LaunchPlan> plan_launch(const DevSettings& settings, const ServiceEntry& service, const Endpoints& endpoints);

}  // namespace skerry::platform
