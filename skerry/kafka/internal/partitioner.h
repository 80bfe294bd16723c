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

/// The defaults of this library and Java's client, of librdkafka, and of Sarama.
enum class Partitioner : std::uint8_t { kMurmur2, kCrc32, kFnv1a };

/// Precondition: `partitions` is positive.
std::int32_t partition_for_key(std::string_view key, std::int32_t partitions, Partitioner rule = Partitioner::kMurmur2);

/// The other partitions that the key had if the topic once had fewer than `partitions`.
std::set<std::int32_t> former_partitions(std::string_view key, std::int32_t partitions,
                                         Partitioner rule = Partitioner::kMurmur2);

}  // namespace skerry::kafka::internal
