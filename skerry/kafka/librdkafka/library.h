// SPDX-License-Identifier: Apache-2.0
//
// Forward declarations and smart pointers for librdkafka objects, so that only .cc files include librdkafka's header.
#pragma once

#include <memory>
#include <vector>

#include "skerry/kafka/record.h"

struct rd_kafka_s;
struct rd_kafka_conf_s;
struct rd_kafka_queue_s;
struct rd_kafka_op_s;
struct rd_kafka_error_s;
struct rd_kafka_message_s;
struct rd_kafka_topic_partition_list_s;
struct rd_kafka_topic_partition_s;

namespace skerry::kafka::internal {

/// Calls the library's destructor for its argument.
struct LibraryDelete {
  void operator()(rd_kafka_queue_s* queue) const;
  void operator()(rd_kafka_op_s* event) const;
  void operator()(rd_kafka_error_s* error) const;
  void operator()(rd_kafka_topic_partition_list_s* list) const;
};
using QueuePtr = std::unique_ptr<rd_kafka_queue_s, LibraryDelete>;
using EventPtr = std::unique_ptr<rd_kafka_op_s, LibraryDelete>;
using ErrorPtr = std::unique_ptr<rd_kafka_error_s, LibraryDelete>;
using ListPtr = std::unique_ptr<rd_kafka_topic_partition_list_s, LibraryDelete>;

/// Conversions to and from librdkafka lists. A partition without an offset gets librdkafka's "invalid" offset.
ListPtr to_list(const std::vector<TopicPartition>& partitions);
ListPtr to_list(const std::vector<PartitionOffset>& offsets);
std::string metadata_of(const rd_kafka_topic_partition_s& entry);
std::vector<TopicPartition> to_partitions(const rd_kafka_topic_partition_list_s* list);

/// Copies a message out of the library, once.
Record to_record(const rd_kafka_message_s& message);

}  // namespace skerry::kafka::internal
