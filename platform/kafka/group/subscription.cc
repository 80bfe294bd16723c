// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/group/subscription.h"

#include <algorithm>
#include <cstdint>

#include "platform/kafka/protocol/wire.h"

namespace skerry::platform::kafka {
namespace {

bool may_subscribe_to(std::string_view metadata, std::string_view topic) {
  protocol::Reader reader(metadata);
  (void)reader.integer<std::int16_t>();
  for (auto left = reader.integer<std::int32_t>(); left > 0 && !reader.failed(); --left) {
    if (reader.bytes(reader.integer<std::int16_t>()) == topic) return true;
  }
  return reader.failed();
}

}  // namespace

bool has_left_topic(const DescribedGroup& group, std::string_view topic) {
  const auto subscribes = [topic](const DescribedMember& member) { return may_subscribe_to(member.metadata, topic); };
  return group.state == GroupState::kStable && group.protocol_type == "consumer" &&
         std::ranges::none_of(group.members, subscribes);
}

}  // namespace skerry::platform::kafka
