// SPDX-License-Identifier: Apache-2.0
//
// Supervision is what a service's entry in the project file says about stopping and replacing its instances, in the
// form that the supervisor uses. See docs/reference/supervision.md.
#pragma once

#include <chrono>
#include <optional>

namespace skerry::platform {

class Fields;
struct ProjectFile;
struct ServiceEntry;

/// The section `service_defaults`. Each service reads the values that it uses.
struct ServiceDefaults {
  static void declare(Fields& fields);
};

/// What a program needs after its requests, for its hooks and its last telemetry.
inline constexpr std::chrono::seconds kTimeAfterDrain{5};

struct Supervision {
  /// Whether a restart starts the new instance before it stops the old one.
  bool starts_first = false;
  /// Zero: a process that does not respond is left alone.
  std::chrono::milliseconds unresponsive_timeout{0};
  /// Unset: as long as the deadlines of the service's requests need.
  std::optional<std::chrono::milliseconds> drain_timeout = {};
  /// The longest time that a trigger or a sidecar waits for the service's response.
  std::chrono::milliseconds longest_call{0};
  /// The time that a sidecar gives its program after the requests have ended.
  std::chrono::milliseconds sidecar_stop_timeout{0};
  /// How long an instance may take to become ready. Unset: the platform's limit, or that of the service's `scale`.
  std::optional<std::chrono::milliseconds> start_timeout = {};
  /// How long an instance must pass its checks before it counts as ready, while one that it replaces still serves.
  std::chrono::milliseconds min_healthy_time{0};

  /// The time that an instance gets for its requests, if the gateway needs `gateway` for its own.
  std::chrono::milliseconds drain_timeout_behind(std::chrono::milliseconds gateway) const;
};

/// Takes missing keys from ReadingRules::defaults. Precondition: `port` and `sidecar` have been read.
void declare_supervision(Fields& fields, ServiceEntry& service);

/// Whether two of its processes would need the same port.
bool has_fixed_port(const ServiceEntry& service);
/// Whether a release stops each instance before its successor starts, instead of running both versions at once.
bool is_released_in_place(const ServiceEntry& service);

/// Precondition: the project is valid.
Supervision supervision_of(const ProjectFile& project, const ServiceEntry& service);

}  // namespace skerry::platform
