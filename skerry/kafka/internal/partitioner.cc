// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/partitioner.h"

#include <librdkafka/rdkafka.h>

namespace skerry::kafka::internal {

std::int32_t partition_for_key(std::string_view key, std::int32_t partitions) {
  return rd_kafka_msg_partitioner_murmur2(nullptr, key.data(), key.size(), partitions, nullptr, nullptr);
}

}  // namespace skerry::kafka::internal
