// SPDX-License-Identifier: Apache-2.0
//
// Finds out by which rule the producers of a topic place its keys. The last partition shows that, because all its
// records were written with the present number of partitions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "skerry/kafka/admin.h"
#include "skerry/kafka/internal/partitioner.h"

namespace skerry::events::internal {

struct KeyPlacement {
  /// False if the last partition has no keys yet.
  bool observed = false;
  /// Empty if no known rule fits.
  std::optional<kafka::internal::Partitioner> rule = kafka::internal::Partitioner::kMurmur2;
};

Task<KeyPlacement> observe_key_placement(kafka::Admin& admin, std::string topic, std::int32_t partitions);

/// This library, which uses murmur2, gives every event a correlation id.
inline bool is_from_this_library(const kafka::Record& record) { return record.header("ce_correlationid") != nullptr; }

}  // namespace skerry::events::internal
