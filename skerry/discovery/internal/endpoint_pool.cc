// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/endpoint_pool.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/base/internal/number.h"
#include "skerry/discovery/endpoints.h"
#include "skerry/discovery/internal/mix_bits.h"
#include "skerry/discovery/internal/slots.h"

namespace skerry::discovery {
namespace {

// With 128 points, an instance's share of the keys deviates from its weight by about 9 %.
constexpr std::uint64_t kRingPointsPerWeight = 128;
// A larger ring is thinned out by halves, so that most changes of membership leave the other points in place.
constexpr std::uint64_t kMaxRingPoints = 1 << 17;

// Has a point at the end of each bucket. Empty if no member has a slot.
std::vector<EndpointPool::RingPoint> make_slot_ring(const std::vector<std::uint32_t>& members,
                                                    const std::vector<const Instance*>& instances) {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> slots;
  const std::uint32_t count = slot_count(instances);
  for (const std::uint32_t index : members) {
    const std::optional<SlotNumber> slot = SlotNumber::of(*instances[index]);
    if (slot && slot->count == count) slots.emplace_back(slot->index, index);
  }
  std::vector<EndpointPool::RingPoint> ring;
  for (std::uint32_t bucket = 0; !slots.empty() && bucket < 1U << kSlotBucketBits; ++bucket) {
    // The instances of one slot on several machines share its buckets.
    const auto claim = [bucket](const auto& one) {
      return std::pair(claim_of(one.first, bucket), claim_of(one.second, ~bucket));
    };
    ring.push_back(
        {.position = ((bucket + 1) << (32 - kSlotBucketBits)) - 1, .index = std::ranges::max(slots, {}, claim).second});
  }
  return ring;
}

// The supervisor names a process SERVICE-NUMBER-RANDOM. Its successor takes the same place, so no other keys move.
std::string ring_name(const Instance& instance) {
  const std::string_view id = instance.id;
  const std::size_t begin = instance.service.size() + 1;
  const std::size_t end = id.rfind('-');
  const bool is_supervised = id.starts_with(instance.service + '-') && end > begin &&
                             parse_number<std::uint32_t>(id.substr(begin, end - begin)).has_value();
  if (!is_supervised) return instance.id;
  return std::string(id.substr(0, end)) + '@' + instance.address.substr(0, instance.address.rfind(':'));
}

std::vector<EndpointPool::RingPoint> make_ring(const std::vector<std::uint32_t>& members,
                                               const std::vector<const Instance*>& instances) {
  std::uint64_t total = 0;
  for (const std::uint32_t index : members) total += instances[index]->weight * kRingPointsPerWeight;
  unsigned halvings = 0;
  while ((total >> halvings) > kMaxRingPoints) ++halvings;
  std::vector<EndpointPool::RingPoint> ring;
  for (const std::uint32_t index : members) {
    const std::uint64_t seed = stable_hash(ring_name(*instances[index]));
    const auto points = std::max<std::uint64_t>(1, (instances[index]->weight * kRingPointsPerWeight) >> halvings);
    for (std::uint64_t point = 0; point < points; ++point) {
      ring.push_back({.position = static_cast<std::uint32_t>(mix_bits(seed + point) >> 32), .index = index});
    }
  }
  std::ranges::sort(ring, {}, [](const auto& point) { return std::tuple(point.position, point.index); });
  return ring;
}

}  // namespace

// FNV-1a, whose high bits need mixing.
std::uint64_t stable_hash(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return mix_bits(hash);
}

// Callers start at different slots, so that a new snapshot does not send all of them to the first instance.
EndpointPool::EndpointPool(std::string of_zone, std::vector<std::uint32_t> chosen,
                           const std::vector<const Instance*>& instances, Algorithm algorithm)
    : zone(std::move(of_zone)),
      members(std::move(chosen)),
      next(static_cast<std::uint32_t>(random_below(kMaxScheduleSlots))) {
  std::vector<std::uint32_t> weights;
  for (const std::uint32_t index : members) {
    weights.push_back(algorithm == Algorithm::kRoundRobin ? 1 : instances[index]->weight);
  }
  schedule = make_schedule(std::move(weights));
  for (std::uint32_t& slot : schedule) slot = members[slot];
  if (algorithm != Algorithm::kConsistentHash) return;
  ring = make_slot_ring(members, instances);
  if (ring.empty()) ring = make_ring(members, instances);
  for (std::uint32_t place = 0; place < ring.size(); ++place) {
    const std::uint64_t part = (ring[place].position * std::uint64_t{ring.size()}) >> 32;
    if (ring_parts.size() <= part) ring_parts.resize(part + 1, place);
  }
  ring_parts.resize(ring.size(), static_cast<std::uint32_t>(ring.size()));
}

std::size_t EndpointPool::ring_place(std::uint64_t hash) const {
  const std::uint64_t position = hash >> 32;
  std::size_t place = ring_parts[(position * ring.size()) >> 32];
  while (place < ring.size() && ring[place].position < position) ++place;
  return place;
}

}  // namespace skerry::discovery
