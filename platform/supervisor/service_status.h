// SPDX-License-Identifier: Apache-2.0
//
// What the supervisor reports about the services, as GET /api/project/services returns it
// (docs/reference/dashboard-api.md). Times are in RFC 3339 format.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform {

/// The state of an instance or a service, worst first. docs/reference/supervision.md explains each.
enum class RunState : std::uint8_t {
  kCrashLoop,
  kStuck,
  kUnresponsive,
  kFailed,
  kRestarting,
  kUnready,
  kWaiting,
  kStarting,
  kStopped,
  kReady,
  kRunning,
  kCompleted,
  kSleeping,
  kStopping,
};
BOOST_DESCRIBE_ENUM(RunState, kCrashLoop, kStuck, kUnresponsive, kFailed, kRestarting, kUnready, kWaiting, kStarting,
                    kStopped, kReady, kRunning, kCompleted, kSleeping, kStopping)

inline constexpr std::string_view kSuspendedReason = "is suspended by a signal or a debugger";

struct ProbeStatus {
  bool passed = false;
  /// "HTTP GET 127.0.0.1:40001/ready failed: no response within 2000 ms"
  std::string result = {};
  /// Empty for the registry's checks.
  std::string time = {};
};
BOOST_DESCRIBE_STRUCT(ProbeStatus, (), (passed, result, time))

struct RegistrationStatus {
  std::string address;
  std::string admin_address = {};
  std::string version = {};
  std::string zone = {};
  std::uint32_t weight = 1;
  std::vector<std::string> tags = {};
  std::map<std::string, std::string> metadata = {};
  bool drained = false;
  std::string drain_reason = {};
  /// The result of the service's `check`.
  std::optional<ProbeStatus> check = {};
};
BOOST_DESCRIBE_STRUCT(RegistrationStatus, (),
                      (address, admin_address, version, zone, weight, tags, metadata, drained, drain_reason, check))

struct ProcessStatus {
  /// "order-1", and the id of its current process in the registry. Equal for an instance that was started elsewhere.
  std::string name;
  std::string id = {};
  RunState state = RunState::kStarting;
  std::string reason = {};
  std::string since = {};
  std::optional<std::int32_t> pid = {};
  std::optional<ProbeStatus> probe = {};
  std::optional<RegistrationStatus> registration = {};
  /// Empty in the list of services.
  std::vector<std::string> last_lines = {};
};
BOOST_DESCRIBE_STRUCT(ProcessStatus, (), (name, id, state, reason, since, pid, probe, registration, last_lines))

/// The head of the report that a program with the Skerry library prints when it crashes.
struct CrashStatus {
  /// The innermost frame that is not in a library: "shop::Cart::add at shop/cart.cc:31".
  std::string frame = {};
  /// What the task was working on: "POST /carts/{id}/items".
  std::string request = {};
  std::string trace_id = {};
  std::vector<std::string> stack = {};
};
BOOST_DESCRIBE_STRUCT(CrashStatus, (), (frame, request, trace_id, stack))

/// An exit that nobody asked for.
struct ExitStatus {
  std::string time;
  std::string instance = {};
  /// "exited with code 3"
  std::string cause = {};
  std::vector<std::string> last_lines = {};
  std::optional<CrashStatus> crash = {};
};
BOOST_DESCRIBE_STRUCT(ExitStatus, (), (time, instance, cause, last_lines, crash))

struct ScalingStatus {
  std::uint32_t min = 0;
  std::uint32_t max = 0;
  std::uint32_t concurrency = 0;
  /// Requests at the gateway.
  std::uint64_t in_flight = 0;
  std::uint64_t waiting = 0;
  bool panic = false;
  /// Whether `scale` has replaced the autoscaler's decisions.
  bool pinned = false;
  std::optional<std::int64_t> lag = {};
  /// Why the lag cannot be read.
  std::string lag_error = {};
};
BOOST_DESCRIBE_STRUCT(ScalingStatus, (), (min, max, concurrency, in_flight, waiting, panic, pinned, lag, lag_error))

/// The latest build of `skerry dev --watch`, if it failed.
struct BuildFailure {
  std::string time;
  /// The first error message.
  std::string cause = {};
  /// Empty in the list of services.
  std::vector<std::string> output = {};
};
BOOST_DESCRIBE_STRUCT(BuildFailure, (), (time, cause, output))

struct ProjectService {
  std::string name;
  /// False for a service that is registered, but not in the project file.
  bool managed = true;
  RunState state = RunState::kStarting;
  std::string reason = {};
  std::string since = {};
  /// Whether instances are still being started, stopped or replaced.
  bool changing = false;
  std::uint32_t ready = 0;
  std::uint32_t desired = 0;
  std::string desired_reason = {};
  /// Exits that nobody asked for: all, and those of the last ten minutes since the last restart on request.
  std::uint64_t restarts = 0;
  std::uint32_t recent_restarts = 0;
  std::vector<std::string> depends_on = {};
  std::optional<ScalingStatus> scaling = {};
  std::optional<BuildFailure> build_failure = {};
  std::vector<ProcessStatus> instances = {};
  /// Newest first. The list of services has only the newest, without its lines.
  std::vector<ExitStatus> exits = {};
  /// Set if there are several hosts: the one that all this is about.
  std::optional<std::string> host = {};
};
BOOST_DESCRIBE_STRUCT(ProjectService, (),
                      (name, managed, state, reason, since, changing, ready, desired, desired_reason, restarts,
                       recent_restarts, depends_on, scaling, build_failure, instances, exits, host))

struct ProjectServices {
  /// Worst first, and then by name.
  std::vector<ProjectService> services;
};
BOOST_DESCRIBE_STRUCT(ProjectServices, (), (services))

/// The body of POST /api/project/services/{name}/scale, which has one of the two.
struct ScaleRequest {
  std::optional<std::uint32_t> instances = {};
  /// Returns to what the project file says.
  bool reset = false;
};
BOOST_DESCRIBE_STRUCT(ScaleRequest, (), (instances, reset))

/// What applying the project file does to a service.
enum class ChangeAction : std::uint8_t {
  kStart,
  /// Its processes keep running.
  kAdjust,
  /// Its instances are replaced one at a time.
  kReplace,
  /// All its instances are replaced at once.
  kRecreate,
  kRemove,
};
BOOST_DESCRIBE_ENUM(ChangeAction, kStart, kAdjust, kReplace, kRecreate, kRemove)

struct ServiceChange {
  std::string service;
  ChangeAction action = ChangeAction::kStart;
  /// "replace the instances of web, one at a time (changed: env.MODE)". It quotes no value.
  std::string description = {};
};
BOOST_DESCRIBE_STRUCT(ServiceChange, (), (service, action, description))

/// The response of GET /api/project/changes and POST /api/project/apply.
struct ProjectChanges {
  std::vector<ServiceChange> changes;
  /// The parts of the file that have changed, but take effect only when skerry starts again.
  std::vector<std::string> needs_restart = {};
  std::vector<std::string> warnings = {};
};
BOOST_DESCRIBE_STRUCT(ProjectChanges, (), (changes, needs_restart, warnings))

}  // namespace skerry::platform
