// SPDX-License-Identifier: Apache-2.0
//
// The endpoints of a snapshot, or those in one zone, with the tables from which a balancer picks in constant time.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/discovery/balancing_policy.h"
#include "skerry/discovery/instance.h"

namespace skerry::discovery {

/// Begins the name of a zone that is one host. Calls from there stay there without a policy that says so.
inline constexpr std::string_view kHostZonePrefix = "skerry-host:";

/// The same in every process and release, so that all callers map a key to the same instance.
std::uint64_t stable_hash(std::string_view text);

struct EndpointPool {
  struct RingPoint {
    std::uint32_t position;
    std::uint32_t index;
  };

  /// `chosen` are indices into `instances`, and must not be empty.
  EndpointPool(std::string of_zone, std::vector<std::uint32_t> chosen, const std::vector<const Instance*>& instances,
               Algorithm algorithm);

  /// The place in `ring` of the first point at or after the hash, which may be ring.size().
  std::size_t ring_place(std::uint64_t hash) const;

  std::string zone;
  std::vector<std::uint32_t> members;
  /// The members in the order and proportion in which the algorithm visits or draws them.
  std::vector<std::uint32_t> schedule;
  /// Sorted by position. Empty unless the algorithm is consistent hashing.
  std::vector<RingPoint> ring;
  /// For each equal part of the ring, the place of its first point.
  std::vector<std::uint32_t> ring_parts;
  /// The next slot for round robin.
  mutable std::atomic<std::uint32_t> next;
};

}  // namespace skerry::discovery
