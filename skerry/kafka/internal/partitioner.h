// SPDX-License-Identifier: Apache-2.0
//
// Tells a reader where producers put a key.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

namespace skerry::kafka::internal {

/// "true" makes an event bus keep the order of keys that move to another partition. Clients ignore it.
inline constexpr const char* kOrderMovedKeysProperty = "skerry.order.moved.keys";

/// The partition that this library's producer and Java's choose by default. Precondition: `partitions` is positive.
std::int32_t partition_for_key(std::string_view key, std::int32_t partitions);

/// The other partitions that the key had if the topic once had fewer than `partitions`.
std::set<std::int32_t> former_partitions(std::string_view key, std::int32_t partitions);

}  // namespace skerry::kafka::internal
