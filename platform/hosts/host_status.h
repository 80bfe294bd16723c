// SPDX-License-Identifier: Apache-2.0
//
// What the hosts of one system tell each other, and what GET /api/hosts returns (docs/reference/dashboard-api.md).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/supervisor/service_status.h"

namespace skerry::platform::hosts {

/// What a host says about itself.
struct HostReport {
  /// The version of skerry.
  std::string version;
  /// Checksums of the project file, of the certificate authority (empty without one), and by service of its release.
  std::string project = {};
  std::string authority = {};
  std::map<std::string, std::string> releases = {};
  std::vector<ProjectService> services = {};
  /// Those that only this host can see.
  std::vector<dashboard::Problem> problems = {};
};
BOOST_DESCRIBE_STRUCT(HostReport, (), (version, project, authority, releases, services, problems))

enum class HostState : std::uint8_t {
  kUp,
  /// It is in the registry, but does not answer this host.
  kUnreachable,
  /// It has left the registry without stopping.
  kLost,
  kStopped,
};
BOOST_DESCRIBE_ENUM(HostState, kUp, kUnreachable, kLost, kStopped)

struct HostStatus {
  std::string name;
  /// Empty without --host-address.
  std::string address = {};
  HostState state = HostState::kUp;
  /// Why it is unreachable.
  std::string reason = {};
  bool is_this = false;
  bool sends_alerts = false;
  /// The exports of telemetry that it has missed in the last minutes, because too many waited for it.
  std::uint64_t missed_exports = 0;
  /// Set for this host, and for another that is up if both have an address.
  std::optional<HostReport> report = {};
  /// Why it does not take this host's silences, notifications or telemetry.
  std::string send_failure = {};
};
BOOST_DESCRIBE_STRUCT(HostStatus, (),
                      (name, address, state, reason, is_this, sends_alerts, missed_exports, report, send_failure))

struct AllHosts {
  /// By name.
  std::vector<HostStatus> hosts;
};
BOOST_DESCRIBE_STRUCT(AllHosts, (), (hosts))

/// As much of a checksum as people compare.
inline std::string short_checksum(const std::string& checksum) { return checksum.substr(0, 8); }

}  // namespace skerry::platform::hosts
