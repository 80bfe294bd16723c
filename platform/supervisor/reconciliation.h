// SPDX-License-Identifier: Apache-2.0
//
// Decides which instances of a service start and which retire, without I/O or a clock. SupervisedService gathers the
// facts after every change, and carries out the decisions.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace skerry::platform {

/// An instance that has not ended. It outlasts the crashes of its processes.
struct InstanceFacts {
  std::uint32_t number = 1;
  /// Never true while it retires.
  bool is_serving = false;
  bool was_ready = false;
  bool has_failed_to_start = false;
  /// A restart is to replace it.
  bool is_outdated = false;
  bool is_retiring = false;
  /// It runs a new version on trial, beside the desired instances.
  bool is_candidate = false;
};

/// What the project file, the autoscaler and the operator ask for.
struct ServiceGoal {
  /// The autoscaler's number of instances, or else the project file's.
  std::uint32_t planned = 1;
  /// The operator's number.
  std::optional<std::uint32_t> pinned = {};
  /// The autoscaler's maximum; zero without one.
  std::uint32_t max_instances = 0;
  bool starts_first = false;
  /// Stopped on request, or shutting down.
  bool is_off = false;
  /// No instance may start yet.
  bool is_held = false;
  /// The service has an activator, which is not in the registry.
  bool awaits_activator = false;
  /// From the restart of a serving service until Reconciliation::is_restarting is false.
  bool is_restarting = false;
  std::uint32_t candidates = 0;
  /// No instance may retire unless the service is off, because requests reach it that the supervisor cannot see.
  bool is_frozen = false;

  std::uint32_t desired() const { return is_off ? 0 : pinned.value_or(planned); }
  /// The last instance leaves only when callers can find the activator instead.
  bool can_sleep() const { return is_off || !awaits_activator; }
};

struct Reconciliation {
  /// Numbers of instances.
  std::vector<std::uint32_t> retire = {};
  std::vector<std::uint32_t> start = {};
  std::vector<std::uint32_t> start_candidates = {};
  /// Reconcile again at once: there may be room for the successor of an outdated instance.
  bool repeats = false;
  /// Whether the activator, if there is one, belongs in the registry.
  bool lists_activator = false;
  bool is_restarting = false;
  /// Whether a restart leaves no instance to serve, so that the gateway should hold requests.
  bool holds_requests = false;
};

/// `instances` are in the order of their numbers.
Reconciliation reconcile_instances(const ServiceGoal& goal, std::vector<InstanceFacts> instances);

}  // namespace skerry::platform
