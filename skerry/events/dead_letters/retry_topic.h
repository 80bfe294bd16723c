// SPDX-License-Identifier: Apache-2.0
//
// RetryTopic writes to the topic that carries an operator's instructions to one group: redrives, discards and replay
// requests. It has as many partitions as the original topic, so that the range assignor gives partition N of both to
// the same member. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "skerry/events/dead_letter.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::internal {

class RetryTopic {
 public:
  /// The clients must outlive this object.
  RetryTopic(kafka::Producer& producer, kafka::Admin& admin, std::string topic, const std::string& group)
      : producer_(producer), admin_(admin), topic_(std::move(topic)), name_(retry_topic(topic_, group)) {}

  /// Creates or grows the topic if necessary, and returns its number of partitions.
  Task<std::int32_t> open();
  /// Opens the topic, and sends the record there instead of to the original topic. Raises the topic's size limit if
  /// the record needs it.
  Task<> send(kafka::Record record);

 private:
  kafka::Producer& producer_;
  kafka::Admin& admin_;
  const std::string topic_;
  const std::string name_;
  std::int32_t partitions_ = 0;  // 0 until open
};

/// The settings of a topic whose records never expire, overridden by the properties `skerry.dlq.*`.
Result<kafka::TopicSpec> permanent_topic(const kafka::Properties& properties);

/// Restores the position and timestamp that a record of the retry topic had in `topic`. Returns nullopt unless it is a
/// redrive, discard or key release for this topic and group.
std::optional<kafka::Record> restore_original(kafka::Record record, const std::string& topic, const std::string& group);

/// The record's timestamp, or that of its original if it is redriven.
kafka::Timestamp original_timestamp(const kafka::Record& record);

}  // namespace skerry::events::internal
