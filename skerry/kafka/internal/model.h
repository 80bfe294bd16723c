// SPDX-License-Identifier: Apache-2.0
//
// What stands in for librdkafka in a simulated system, which cannot have its threads and sockets. Each function has the
// contract of its namesake in producer.h, consumer.h or admin.h. A client's destructor closes it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/producer.h"

namespace skerry::kafka::internal {

class ModelClient {
 public:
  virtual ~ModelClient() = default;
  virtual Task<> close() = 0;
  virtual ConnectionState connection() const = 0;
};

class ModelProducer : public ModelClient {
 public:
  virtual Task<Delivery> send(Record record) = 0;
  virtual Task<> prepare(std::string topic) = 0;
  virtual Task<> flush() = 0;
  virtual ProducerStats stats() const = 0;
};

class ModelConsumer : public ModelClient {
 public:
  virtual Task<std::optional<Incoming>> receive() = 0;
  virtual void confirm(const Revoked& revoked) = 0;
  virtual void set_paused(const std::vector<TopicPartition>& partitions, bool paused) = 0;
  virtual Result<> seek(const std::vector<PartitionOffset>& offsets) = 0;
  virtual Task<> commit(std::vector<PartitionOffset> offsets) = 0;
  virtual Task<std::vector<PartitionOffset>> committed(std::vector<TopicPartition> partitions) = 0;
  virtual std::vector<TopicPartition> assignment() const = 0;
  virtual std::vector<PartitionLag> lag() const = 0;
  virtual ConsumerStats stats() const = 0;
};

/// Admin's other requests fail with UNIMPLEMENTED.
class ModelAdmin : public ModelClient {
 public:
  virtual Task<> create_topic(TopicSpec spec) = 0;
  virtual Task<> add_partitions(std::string topic, std::int32_t total) = 0;
  virtual Task<std::vector<TopicDescription>> topics() = 0;
  virtual Task<Watermarks> watermarks(TopicPartition partition) = 0;
  virtual Task<std::vector<Watermarks>> all_watermarks(std::vector<TopicPartition> partitions) = 0;
  virtual Task<std::int64_t> offset_at(TopicPartition partition, Timestamp when) = 0;
  virtual Task<std::vector<std::string>> groups() = 0;
  virtual Task<std::vector<std::string>> group_clients(std::string group, std::chrono::milliseconds timeout) = 0;
  virtual Task<GroupDescription> describe_group(std::string group) = 0;
  virtual Task<std::vector<PartitionOffset>> committed(std::string group) = 0;
  virtual Task<> set_committed(std::string group, std::vector<PartitionOffset> offsets) = 0;
  virtual Task<std::vector<Record>> read_range(TopicPartition partition, std::int64_t from, std::int64_t to,
                                               ReadLimits limits) = 0;
};

class Model {
 public:
  virtual ~Model() = default;
  virtual std::unique_ptr<ModelProducer> producer(const ProducerOptions& options) = 0;
  virtual std::unique_ptr<ModelConsumer> consumer(const ConsumerOptions& options) = 0;
  virtual std::unique_ptr<ModelAdmin> admin(const AdminOptions& options) = 0;
};

/// Defined only in programs that link skerry::simulator, so the optimiser removes the models from all others.
[[gnu::weak]] Model* linked_model();

/// The model for a client that the running task creates, or null for librdkafka.
inline Model* current_model() { return &linked_model != nullptr ? linked_model() : nullptr; }

/// The part of a client's core that holds its model.
template <class Client>
class WithModel {
 public:
  /// Null outside a simulated system.
  Client* model() const { return &linked_model != nullptr ? model_.get() : nullptr; }
  void use_model(std::unique_ptr<Client> client) { model_ = std::move(client); }

 private:
  std::unique_ptr<Client> model_;
};

}  // namespace skerry::kafka::internal
