// SPDX-License-Identifier: Apache-2.0
//
// What one version of skerry passes to the next during an upgrade (docs/adr/0033-an-upgrade-is-an-exec.md). It is JSON
// in a descriptor that SKERRY_HANDOVER names. The two are different versions, so members may be added, but none may
// change its meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/child/process.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosting/platform_ports.h"
#include "platform/supervisor/control_groups.h"
#include "platform/supervisor/handed_over.h"

namespace skerry::platform {

struct HandedController {
  /// Empty if the limit cannot be enforced, for the reason in `problem`.
  std::string directory = {};
  bool is_version_2 = true;
  std::string problem = {};

  static HandedController of(const Result<Controller>& controller);
  Result<Controller> controller() const;
};
BOOST_DESCRIBE_STRUCT(HandedController, (), (directory, is_version_2, problem))

struct Handover {
  std::uint32_t format = 1;
  /// The receiver is only to serve the gateway's port, beside the sender.
  bool is_for_stand_in = false;
  /// The path by which skerry was started, and the arguments after it.
  std::string program = {};
  std::vector<std::string> arguments = {};
  /// A descriptor of the sender's executable, to return to. Negative if the receiver is that.
  std::int32_t previous_program = -1;
  /// Why the receiver has been returned to.
  std::string failure = {};
  /// Each has a listening socket of its own for each port.
  std::uint32_t workers = 0;
  std::vector<std::int32_t> listeners = {};
  Endpoints endpoints = {};
  /// "host:port", as it is bound.
  std::string gateway_listen = {};
  /// If so, a project file without a gateway section is being written, or has lost it by mistake.
  bool has_routes = false;
  HandedController memory = {};
  HandedController cpu = {};
  std::optional<HandedProcess> stand_in = {};
  std::vector<HandedService> services = {};
  /// The token that those services have, if any.
  std::optional<std::string> service_token = {};

  /// All that it refers to.
  std::vector<int> descriptors() const;
  PlatformPorts ports() const;
};
BOOST_DESCRIBE_STRUCT(Handover, (),
                      (format, is_for_stand_in, program, arguments, previous_program, failure, workers, listeners,
                       endpoints, gateway_listen, has_routes, memory, cpu, stand_in, services, service_token))

/// Takes the handover out of the environment, and offers its sockets to the servers that are yet to start. Unset in a
/// normal start. Call it before starting any thread.
Result<std::optional<Handover>> receive_handover();

/// Copies of this process's listening TCP sockets, which keep their ports open when the servers stop. With `ports`,
/// only those of these.
std::vector<UniqueFd> copy_listeners(const std::vector<std::uint16_t>& ports = {});

/// Starts `handover.program` as a child.
Result<std::unique_ptr<Process>> start_with_handover(const Handover& handover);

/// Replaces this process's program with `handover.program`, or else returns to the previous one. Returns only for the
/// reason below. Call it on the main thread, with the stop signals blocked.
Error exec_with_handover(const Handover& handover);

/// For a receiver that cannot start: returns to the previous program. If this is that one, starts it again after a
/// pause, because the services and the stand-in would end with this process. Returns only if a stop signal arrives, or
/// nothing can be executed.
void return_to_previous_program(Handover handover, const Error& failure);

}  // namespace skerry::platform
