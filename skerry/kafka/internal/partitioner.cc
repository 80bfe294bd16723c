// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/partitioner.h"

#include <librdkafka/rdkafka.h>

namespace skerry::kafka::internal {

std::int32_t partition_for_key(std::string_view key, std::int32_t partitions) {
  return rd_kafka_msg_partitioner_murmur2(nullptr, key.data(), key.size(), partitions, nullptr, nullptr);
}

std::set<std::int32_t> former_partitions(std::string_view key, std::int32_t partitions) {
  std::set<std::int32_t> former;
  for (std::int32_t count = 1; count < partitions; ++count) former.insert(partition_for_key(key, count));
  former.erase(partition_for_key(key, partitions));
  return former;
}

}  // namespace skerry::kafka::internal
