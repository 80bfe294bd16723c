// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/slots.h"

#include <algorithm>
#include <bitset>
#include <map>
#include <ranges>
#include <tuple>

#include "skerry/base/internal/number.h"
#include "skerry/discovery/internal/mix_bits.h"

namespace skerry::discovery {

std::optional<SlotNumber> SlotNumber::parse(std::string_view index, std::string_view count) {
  const SlotNumber slot{parse_number<std::uint32_t>(index).value_or(kMaxSlots),
                        parse_number<std::uint32_t>(count).value_or(0)};
  return slot.index < slot.count && slot.count <= kMaxSlots ? std::optional(slot) : std::nullopt;
}

std::optional<SlotNumber> SlotNumber::of(const Instance& instance) {
  const auto found = instance.metadata.find(kSlotKey);
  if (found == instance.metadata.end()) return std::nullopt;
  const std::string_view text = found->second;
  return parse(text.substr(0, text.find('/')), text.substr(text.find('/') + 1));
}

std::string SlotNumber::text() const { return fmt::format("{}/{}", index, count); }

std::uint64_t claim_of(std::uint32_t slot, std::uint32_t bucket) {
  return mix_bits((std::uint64_t{slot} + 1) << 32 | bucket);
}

std::uint32_t slot_of_key(std::string_view key, std::uint32_t count) {
  const auto bucket = static_cast<std::uint32_t>(stable_hash(key) >> (64 - kSlotBucketBits));
  return std::ranges::max(std::views::iota(0U, std::max(count, 1U)), {},
                          [bucket](std::uint32_t slot) { return claim_of(slot, bucket); });
}

std::uint32_t slot_count(const std::vector<const Instance*>& instances) {
  std::map<std::uint32_t, std::bitset<kMaxSlots>> present;
  std::pair<std::size_t, std::uint32_t> best;
  for (const Instance* instance : instances) {
    if (const auto slot = SlotNumber::of(*instance))
      best = std::max(best, {present[slot->count].set(slot->index).count(), slot->count});
  }
  return best.second;
}

std::uint32_t slot_count(const Endpoints& endpoints) {
  std::vector<const Instance*> instances;
  for (const auto& endpoint : endpoints.all()) instances.push_back(&endpoint->instance());
  // These include the instances that a registry has lost.
  for (const http::Endpoint& address : endpoints.addresses()) instances.push_back(&Endpoint::of(address)->instance());
  return slot_count(instances);
}

std::optional<std::size_t> SlotBalancer::pick(const http::Endpoints& endpoints,
                                              const std::vector<http::EndpointState>& states,
                                              std::optional<std::size_t> avoid) {
  const auto cost = [&](std::size_t i) { return std::tuple(i == avoid, states[i].backing_off, states[i].in_flight); };
  std::optional<std::size_t> best;
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    const Endpoint* endpoint = Endpoint::of(endpoints[i]);
    if (endpoint != nullptr && SlotNumber::of(endpoint->instance()) == slot_ && (!best || cost(i) < cost(*best)))
      best = i;
  }
  return best;
}

}  // namespace skerry::discovery
