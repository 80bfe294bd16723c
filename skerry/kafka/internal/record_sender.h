// SPDX-License-Identifier: Apache-2.0
//
// RecordSender sends records that succeed or fail on their own. A broker refuses a whole batch if one record is invalid
// or the sum exceeds the topic's limit, and librdkafka does not split it. So a refused record is sent once more,
// through a second producer that makes no batches. A third sends runs of one key, in which a failure must stop the
// rest.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

#include "skerry/async/once.h"
#include "skerry/kafka/producer.h"

namespace skerry::kafka::internal {

/// True if Producer::send failed because the record, or its batch, exceeds a size limit.
bool is_too_large(const Error& error);

/// Fewer records of a key are sent one by one.
inline constexpr std::size_t kMinRunRecords = 8;

/// Thread-safe. Must outlive its tasks.
class RecordSender {
 public:
  /// `options` are those of `producer`.
  RecordSender(std::shared_ptr<Producer> producer, ProducerOptions options);
  ~RecordSender();

  /// Like Producer::send, but concurrent sends keep no order, and a record may be stored twice.
  /// Stores the record's offset in `offset`, unless that is null.
  Task<> send(Record record, std::int64_t* offset = nullptr);
  /// Sends the first of the records, which have one topic and key and no partition, in one round trip. Returns how many
  /// were acknowledged, perhaps none; pass the others to the next call. None is stored without all those before it.
  Task<std::size_t> send_some(std::span<Record> records);
  /// The next send_some() of each topic waits until its partitions have been read again, or fails.
  void refresh_partitions();
  /// Closes the producers.
  Task<> close();

 private:
  Task<Delivery> deliver(Record record);
  Task<Delivery> send_alone(Record record);
  Task<> wait_for_partitions(std::string topic);
  Task<std::size_t> send_run(TopicPartition to, std::span<const Record> records);
  bool may_send_run(const std::string& topic);
  bool is_likely_too_large(const Record& record);

  const std::shared_ptr<Producer> producer_;
  const ProducerOptions options_;
  Once unbatched_created_;
  std::shared_ptr<Producer> unbatched_;
  Once gapless_created_;
  std::shared_ptr<ProducerCore> gapless_;
  std::mutex mutex_;
  // By topic, since the last refresh_partitions(). Absent before the first.
  std::optional<std::map<std::string, std::shared_ptr<Once>>> lookups_;
  std::map<std::string, std::chrono::steady_clock::time_point> runs_paused_until_;
  // The smallest record that each topic has refused for its size. Such records stay out of the batches of others.
  std::map<std::string, std::size_t> refused_bytes_;
};

}  // namespace skerry::kafka::internal
