// SPDX-License-Identifier: Apache-2.0
//
// Which server holds which slots, and how the nodes of a cluster say so. Does no I/O.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "skerry/net/address.h"
#include "skerry/redis/reply.h"

namespace skerry::redis::internal {

/// The primary of each range of slots, by the range's last slot.
template <class Server>
using SlotRanges = std::map<std::int64_t, Server>;

/// `ranges` must not be empty. An unassigned slot gets any primary, which can redirect or reject the command.
template <class Server>
const Server& primary_of(const SlotRanges<Server>& ranges, std::uint16_t slot) {
  const auto range = ranges.lower_bound(slot);
  return (range != ranges.end() ? range : ranges.begin())->second;
}

/// Returns each primary once, in the order of their slots.
template <class Server>
std::vector<Server> primaries_in(const SlotRanges<Server>& ranges) {
  std::vector<Server> found;
  for (const auto& [last_slot, server] : ranges) {
    if (std::ranges::find(found, server) == found.end()) found.push_back(server);
  }
  return found;
}

/// Returns the primaries that have lost all their slots.
template <class Server>
std::vector<Server> replaced_primaries(const SlotRanges<Server>& before, const SlotRanges<Server>& after) {
  std::vector<Server> replaced = primaries_in(before);
  for (const Server& server : primaries_in(after)) std::erase(replaced, server);
  return replaced;
}

struct ClusterLayout {
  SlotRanges<net::HostPort> ranges;
  /// The primaries and their replicas.
  std::set<net::HostPort> servers;
};

/// Reads a reply to CLUSTER SLOTS. Fails with UNAVAILABLE if no slot is assigned.
Result<ClusterLayout> read_cluster_layout(const Reply& reply, const net::HostPort& sender);
/// Returns the target of a MOVED or ASK reply, or nullopt if the reply is malformed.
std::optional<net::HostPort> redirection_target(const Reply& redirection, const net::HostPort& sender);

}  // namespace skerry::redis::internal
