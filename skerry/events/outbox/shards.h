// SPDX-License-Identifier: Apache-2.0
//
// Where a row of the outbox goes on a database server. Part of the stored format: all instances must agree on it.
#pragma once

#include <cstdint>
#include <string_view>

#include "skerry/base/encoding.h"
#include "skerry/durable/internal/shard_leases.h"

namespace skerry::events::internal {

using durable::kServerShards;
using durable::Shards;
/// Keys share locks, so that a transaction with many events does not overflow the server's lock table.
inline constexpr std::uint32_t kKeyLocks = 1'024;

/// `hash` is the CRC-32C of the key, or any number for a record without one.
inline std::uint32_t outbox_shard(std::uint32_t hash) { return hash % kServerShards; }
inline std::uint32_t outbox_lane(std::string_view topic, std::uint32_t hash) { return crc32c(topic, hash); }

}  // namespace skerry::events::internal
