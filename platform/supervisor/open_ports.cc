// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/open_ports.h"

#include <linux/inet_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <map>
#include <string_view>
#include <utility>

#include "platform/supervisor/tcp_sockets.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {

AllowedPorts allowed_ports_of(const ServiceEntry& service) {
  if (service.command.empty()) return {};
  const auto variable = [&service](const char* name) {
    const auto found = service.env.find(name);
    return found == service.env.end() ? std::string_view() : std::string_view(found->second);
  };
  AllowedPorts allowed{.are_all = variable("HOST") == "0.0.0.0" || variable("HOST") == "::"};
  for (std::string_view rest = variable(kOpenPortsVariable); !rest.empty();)
    allowed.further.emplace(trim(take_until(rest, ',')));
  return allowed;
}

Result<std::set<std::uint16_t>> OpenPortFinder::look() {
  std::set<std::uint64_t> present;
  std::map<std::uint64_t, std::uint16_t> suspects;
  const auto note = [&](std::string_view message) {
    if (!has_wildcard_address(message)) return;
    const auto socket = read_kernel_struct<inet_diag_msg>(message);
    const std::uint16_t port = ntohs(socket.id.idiag_sport);
    const bool is_listed = allowed_.further.contains("*") || allowed_.further.contains(std::to_string(port));
    if (allowed_.are_all || (is_listed && port != own_port_)) return;
    present.insert(socket.idiag_inode);
    if (!seen_.contains(socket.idiag_inode)) suspects[socket.idiag_inode] = port;
  };
  if (Result<> visited = visit_sockets(0, TCP_LISTEN, note); !visited) return fail(std::move(visited));
  seen_ = std::move(present);
  std::set<std::uint16_t> ports;
  if (suspects.empty()) return ports;
  for (const std::uint64_t inode : sockets_of_group(group_)) {
    if (suspects.contains(inode)) ports.insert(suspects.at(inode));
  }
  return ports;
}

}  // namespace skerry::platform
