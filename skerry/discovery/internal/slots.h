// SPDX-License-Identifier: Apache-2.0
//
// A slot is an instance's place among those of its service, and outlasts its process. All programs, also of different
// releases, must agree on a key's slot, so never change how that is computed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/discovery/endpoints.h"

namespace skerry::discovery {

/// In the metadata of an instance, and of a call for it: "0/2".
inline constexpr const char* kSlotKey = "skerry-slot";
/// On a Kubernetes Service, whose pods have their slots at the end of their names.
inline constexpr const char* kSlotsLabel = "skerry-slots";
inline constexpr std::uint32_t kMaxSlots = 256;
/// The keys fall into this many buckets. Each belongs to the slot with the highest claim_of() (rendezvous hashing).
inline constexpr unsigned kSlotBucketBits = 14;

struct SlotNumber {
  std::uint32_t index = 0;
  std::uint32_t count = 1;

  static std::optional<SlotNumber> parse(std::string_view index, std::string_view count);
  static std::optional<SlotNumber> of(const Instance& instance);
  std::string text() const;
  bool operator==(const SlotNumber&) const = default;
};

std::uint64_t claim_of(std::uint32_t slot, std::uint32_t bucket);
std::uint32_t slot_of_key(std::string_view key, std::uint32_t count);
/// The number of slots; 0 if no instance has one. Where they disagree, it is the number with the most slots present,
/// and then the larger, so that a stray instance does not pass for the whole service.
std::uint32_t slot_count(const std::vector<const Instance*>& instances);
std::uint32_t slot_count(const Endpoints& endpoints);

/// Picks among the instances of one slot, and never another.
class SlotBalancer final : public http::Balancer {
 public:
  explicit SlotBalancer(SlotNumber slot) : slot_(slot) {}
  std::optional<std::size_t> pick(const http::Endpoints& endpoints, const std::vector<http::EndpointState>& states,
                                  std::optional<std::size_t> avoid) override;

 private:
  const SlotNumber slot_;
};

}  // namespace skerry::discovery
