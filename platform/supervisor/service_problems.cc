// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/service_problems.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace skerry::platform {
namespace {

using dashboard::Problem;
using dashboard::Role;
using dashboard::Severity;

constexpr std::uint32_t kFrequentRestarts = 3;

struct StateProblem {
  std::string_view title;
  /// Unset: critical if no instance is ready, and otherwise an error.
  std::optional<Severity> severity = {};
};

std::optional<StateProblem> problem_in_state(const ProjectService& service, const std::string& slow_since) {
  const bool is_slow = !service.since.empty() && service.since < slow_since;
  switch (service.state) {
    case RunState::kCrashLoop:
      return StateProblem{"is in a crash loop"};
    case RunState::kStuck:
      return StateProblem{"hangs at its start"};
    case RunState::kUnresponsive:
      return StateProblem{"does not respond"};
    case RunState::kFailed:
      return StateProblem{service.scaling ? "cannot be woken" : "has failed"};
    case RunState::kRestarting:
      return StateProblem{"has exited and is restarting"};
    case RunState::kUnready:
      return StateProblem{"is not ready"};
    case RunState::kStopped:
      return StateProblem{"is stopped", Severity::kWarning};
    case RunState::kWaiting:
      if (is_slow)
        return StateProblem{service.instances.empty() ? "has not been started" : "has not been updated",
                            Severity::kError};
      return std::nullopt;
    case RunState::kStarting:
      if (is_slow) return StateProblem{"is slow to start", Severity::kWarning};
      return std::nullopt;
    default:
      return std::nullopt;
  }
}

// By its last words, in those of Skerry's library, libc and Node.
bool misses_a_peer(std::string_view reason) {
  return reason.contains("UNAVAILABLE") || reason.contains("onnection refused") || reason.contains("ECONNREFUSED");
}

bool is_out_of_rotation(const ProcessStatus& instance) {
  return instance.registration && (instance.registration->drained || instance.registration->weight == 0);
}

}  // namespace

std::vector<Problem> problems_of(const ProjectService& service, const std::string& slow_since,
                                 const std::string& calm_since) {
  std::vector<Problem> problems;
  const auto add = [&](std::string_view kind, Severity severity, std::string_view title, std::string cause,
                       std::string since) {
    problems.push_back({.id = fmt::format("service/{}/{}", kind, service.name),
                        .severity = severity,
                        .title = fmt::format("{} {}", service.name, title),
                        .cause = std::move(cause),
                        .since = std::move(since),
                        .link = "#/services/" + service.name,
                        .link_text = "Show the service",
                        .service = service.name,
                        .about = service.name});
  };
  if (const std::optional<StateProblem> found = problem_in_state(service, slow_since)) {
    const Severity severity = found->severity.value_or(service.ready == 0 ? Severity::kCritical : Severity::kError);
    add("down", severity, found->title, service.reason, service.since);
    Problem& down = problems.back();
    // A program that runs and says that it is not ready mostly waits for something, and a long start may be its way.
    // So does one whose workers are all busy, unless it is suspended.
    const bool is_busy = service.state == RunState::kUnresponsive && !service.reason.contains(kSuspendedReason);
    const bool waits = is_busy || service.state == RunState::kUnready || service.state == RunState::kWaiting ||
                       misses_a_peer(service.reason);
    down.role = service.state == RunState::kStarting ? Role::kNotice : waits ? Role::kWaiting : Role::kFault;
    const auto is_like_service = [&](const ProcessStatus& instance) { return instance.state == service.state; };
    if (service.instances.size() > 1 && std::ranges::count_if(service.instances, is_like_service) == 1)
      down.instance = std::ranges::find_if(service.instances, is_like_service)->id;
  } else if (service.state == RunState::kReady && !service.instances.empty() &&
             std::ranges::all_of(service.instances, is_out_of_rotation)) {
    add("drained", Severity::kWarning, "gets no requests",
        "every instance is drained or has weight 0; see skerry ctl instances list " + service.name, "");
  } else if (service.recent_restarts >= kFrequentRestarts && !service.exits.empty()) {
    const ExitStatus& last = service.exits.front();
    add("restarts", Severity::kWarning, fmt::format("has restarted {} times in 10 minutes", service.recent_restarts),
        last.instance + ": " + last.cause, last.time);
    // Restarts that have ceased must not keep an incident open, and a program may well end after each batch.
    problems.back().role = last.time >= calm_since && last.cause != "exited with code 0" ? Role::kFault : Role::kUnsent;
  }
  if (const std::optional<BuildFailure>& build = service.build_failure) {
    add("build", service.ready == 0 ? Severity::kError : Severity::kWarning, "does not build", build->cause,
        build->time);
  }
  if (service.scaling && !service.scaling->lag_error.empty()) {
    add("lag", Severity::kError, "cannot be scaled by its consumer lag", service.scaling->lag_error, "");
  }
  return problems;
}

std::string map_state_of(const ProjectService& service) {
  if (service.state == RunState::kSleeping || service.state == RunState::kCompleted) return "idle";
  if (service.state == RunState::kStopped || service.state == RunState::kStopping) return "stopped";
  if (service.ready > 0 || service.state == RunState::kRunning) return "ready";
  return service.state == RunState::kStarting || service.state == RunState::kWaiting ? "starting" : "down";
}

}  // namespace skerry::platform
