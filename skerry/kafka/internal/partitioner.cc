// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/partitioner.h"

#include <librdkafka/rdkafka.h>

namespace skerry::kafka::internal {

std::int32_t partition_for_key(std::string_view key, std::int32_t partitions, Partitioner rule) {
  auto* choose = &rd_kafka_msg_partitioner_murmur2;
  if (rule == Partitioner::kCrc32) choose = &rd_kafka_msg_partitioner_consistent;
  if (rule == Partitioner::kFnv1a) choose = &rd_kafka_msg_partitioner_fnv1a;
  return choose(nullptr, key.data(), key.size(), partitions, nullptr, nullptr);
}

std::set<std::int32_t> former_partitions(std::string_view key, std::int32_t partitions, Partitioner rule) {
  std::set<std::int32_t> former;
  for (std::int32_t count = 1; count < partitions; ++count) former.insert(partition_for_key(key, count, rule));
  former.erase(partition_for_key(key, partitions, rule));
  return former;
}

}  // namespace skerry::kafka::internal
