// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/routing/slots.h"

#include "skerry/base/internal/number.h"

namespace skerry::redis::internal {
namespace {

// A node that does not know its own host reports an empty one.
net::HostPort announced_address(std::string_view host, std::int64_t port, const net::HostPort& sender) {
  return {host.empty() ? sender.host : std::string(host), static_cast<std::uint16_t>(port)};
}

}  // namespace

Result<ClusterLayout> read_cluster_layout(const Reply& reply, const net::HostPort& sender) {
  if (reply.elements().empty()) {
    return fail(Error::unavailable("the Redis cluster at {} has no assigned slots", sender.to_string()));
  }
  const auto address_of = [&](const Reply& server) {
    return announced_address(server[0].text(), server[1].to_integer().value_or(0), sender);
  };
  ClusterLayout layout;
  // A range holds its first and last slot, the primary, and the replicas.
  for (const Reply& range : reply.elements()) {
    layout.ranges[range[1].to_integer().value_or(0)] = address_of(range[2]);
    for (std::size_t i = 2; i < range.elements().size(); ++i) layout.servers.insert(address_of(range[i]));
  }
  return layout;
}

std::optional<net::HostPort> redirection_target(const Reply& redirection, const net::HostPort& sender) {
  // "MOVED 3999 127.0.0.1:6381". An IPv6 address has no brackets.
  const std::string_view target = std::string_view(redirection.text()).substr(redirection.text().rfind(' ') + 1);
  const std::size_t colon = target.rfind(':');
  const auto port = parse_number<std::uint16_t>(target.substr(colon + 1));
  if (colon == std::string_view::npos || !port) return std::nullopt;
  return announced_address(target.substr(0, colon), *port, sender);
}

}  // namespace skerry::redis::internal
