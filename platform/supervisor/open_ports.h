// SPDX-License-Identifier: Apache-2.0
//
// Finds the TCP ports that a command has opened on all addresses, although its entry does not allow that.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "platform/project/service_entry.h"
#include "platform/supervisor/process_usage.h"

namespace skerry::platform {

/// In a service's `env`: the ports besides its own that may be open, separated by commas, or "*".
inline constexpr const char* kOpenPortsVariable = "SKERRY_OPEN_PORTS";

struct AllowedPorts {
  /// HOST asks for all addresses.
  bool are_all = false;
  std::set<std::string> further = {};

  bool operator==(const AllowedPorts&) const = default;
};

AllowedPorts allowed_ports_of(const ServiceEntry& service);

class OpenPortFinder {
 public:
  /// `own_port` is the one that the service's callers are sent to, or zero.
  OpenPortFinder(const ServiceEntry& service, MeasuredGroup group, std::uint16_t own_port)
      : allowed_(allowed_ports_of(service)), group_(group), own_port_(own_port) {}

  /// The forbidden ports that the group has opened since the previous call. Blocks.
  Result<std::set<std::uint16_t>> look();

 private:
  const AllowedPorts allowed_;
  const MeasuredGroup group_;
  const std::uint16_t own_port_;
  /// The inodes of the sockets whose owner has been looked for, which is the expensive part.
  std::set<std::uint64_t> seen_;
};

}  // namespace skerry::platform
