// SPDX-License-Identifier: Apache-2.0
//
// Cluster provides Kafka brokers for tests: librdkafka's in-process mock brokers by default, or those in the
// environment variable SKERRY_KAFKA_BROKERS, so that the same tests run against any Kafka. Topics and groups get unique
// names, so tests can share a cluster.
//
//   kafka::testing::Cluster cluster;
//   std::string topic = cluster.new_topic("orders", 3);
//   auto producer = co_await kafka::Producer::create({.connection = cluster.connection()});
//
// Tests that inject faults need the mock brokers and must request Cluster::kMock.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/kafka/record.h"

namespace skerry::kafka::testing {

/// The Kafka API keys that support fault injection.
enum class Api : std::int16_t {
  kProduce = 0,
  kFetch = 1,
  kListOffsets = 2,
  kMetadata = 3,
  kOffsetCommit = 8,
  kOffsetFetch = 9,
  kFindCoordinator = 10,
  kJoinGroup = 11,
  kHeartbeat = 12,
  kInitProducerId = 22,
};

/// The protocol error code that a broker returns instead of the normal response.
enum class Fault : std::int16_t {
  /// Closes the connection.
  kDisconnect = -195,
  kUnknownTopic = 3,
  kNotLeader = 6,
  kRequestTimedOut = 7,
  kMessageTooLarge = 10,
  kNotCoordinator = 16,
  kNotEnoughReplicas = 19,
  kIllegalGeneration = 22,
  kUnknownMember = 25,
  kTopicAuthorizationFailed = 29,
  kGroupAuthorizationFailed = 30,
  kClusterAuthorizationFailed = 31,
  kOutOfOrderSequence = 45,
  kInvalidRecord = 87,
};

/// All calls block; the mock brokers have threads of their own.
class Cluster {
 public:
  enum class Kind : std::uint8_t { kFromEnvironment, kMock };
  explicit Cluster(Kind kind = Kind::kFromEnvironment);
  ~Cluster();
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  const std::string& brokers() const { return brokers_; }
  ConnectionOptions connection() const { return {.brokers = brokers_, .client_id = "test"}; }
  /// The mock brokers have limitations; for example, they cannot create topics on request.
  bool is_mock() const;

  /// Creates a topic and returns its name, which starts with `name`.
  std::string new_topic(std::string_view name, int partitions);
  /// Gives the mock brokers a topic that a client would ask a real broker to create.
  void expect_topic(const std::string& topic, int partitions);
  /// Returns an unused name.
  static std::string unique(std::string_view name);

  // Faults of the mock brokers.
  // -----------------------------------------------------------------------------------------

  /// Fails the next requests to this API, one per fault, in order.
  void fail_next(Api api, const std::vector<Fault>& faults);
  /// Returns this error to metadata requests for the topic.
  void refuse_topic(const std::string& topic, Fault fault);
  /// Closes all connections and accepts none.
  void take_down();
  void bring_up();
  /// Delays every subsequent response.
  void set_delay(std::chrono::milliseconds delay);

 private:
  class Mock;
  std::unique_ptr<Mock> mock_;
  std::string brokers_;
};

}  // namespace skerry::kafka::testing
