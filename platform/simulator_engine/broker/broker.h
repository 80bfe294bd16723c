// SPDX-License-Identifier: Apache-2.0
//
// Broker models a Kafka broker: topics, and consumer groups with eager rebalances. What it has stored survives its
// node's crashes. Its clients are in clients.h; contract_test.cc holds them against the real ones.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/simulator_engine/stage/stage.h"
#include "skerry/async/sync.h"
#include "skerry/kafka/internal/model.h"

namespace skerry::platform::simulator {

namespace kafka = skerry::kafka;

/// A consumer, as its group knows it.
struct Member {
  const Node* node = nullptr;
  kafka::ConsumerOptions options;
  std::string id = {};
  Instant last_heard = {};
  bool is_in_group = false;
  /// It has given up its partitions for the rebalance in progress.
  bool has_joined = false;
  /// It has yet to learn of `partitions`.
  bool has_news = false;
  std::vector<kafka::TopicPartition> partitions = {};
  /// Set when the broker answers a waiting request of the member.
  Event called = {};

  bool reads(const std::string& topic) const;
};

struct Partition {
  std::deque<kafka::Record> records;
  /// Consumers do not get the records from these offsets on yet.
  std::multiset<std::int64_t> held;

  std::int64_t end() const { return std::ssize(records); }
  std::int64_t visible_end() const { return held.empty() ? end() : *held.begin(); }
};

struct Group {
  std::vector<std::shared_ptr<Member>> members;
  bool is_rebalancing = false;
  std::map<kafka::TopicPartition, kafka::PartitionOffset> offsets;

  /// The offset is -1 if there is no commit.
  kafka::PartitionOffset committed(const kafka::TopicPartition& partition) const;
};

class Broker {
 public:
  static constexpr std::int32_t kMaxPartitions = 10'000;
  static constexpr std::size_t kMaxStoredBytes = std::size_t{1} << 30;

  Broker(Stage& stage, Node& node);
  /// Null outside a simulated system.
  static Broker* current();

  /// Whether requests of the node get an answer now.
  bool answers(const Node& node) const;
  void on_record(std::function<void(const kafka::Record&)> listener) { on_record_ = std::move(listener); }

  const std::map<std::string, std::deque<Partition>>& topics() const { return topics_; }
  Result<Partition*> find(const kafka::TopicPartition& partition);
  Result<> create_topic(const kafka::TopicSpec& spec);
  Result<> grow_topic(const std::string& topic, std::int32_t total);
  /// Creates a missing topic, as the embedded broker does.
  Result<kafka::Delivery> append(Node& producer, kafka::Record record);

  std::map<std::string, Group>& groups() { return groups_; }
  /// Enters the group if necessary, and is ready for its rebalance.
  void join(const std::shared_ptr<Member>& member);
  void leave(Member& member);

  /// Faults. The first two concern the record that was appended last.
  void repeat_last_record(Millis delay);
  void hold_last_record(Millis time);
  /// Returns false if the service has no consumer.
  bool rebalance(const Machine& service);

 private:
  const kafka::Record& store(kafka::Record record);
  void call_readers(const kafka::TopicPartition& partition);
  void resize_topic(const std::string& topic, std::int32_t partitions);
  void assign_when_all_joined(Group& group);
  void expire_sessions();

  Stage& stage_;
  Node& node_;
  std::map<std::string, std::deque<Partition>> topics_;
  std::map<std::string, Group> groups_;
  const kafka::Record* last_record_ = nullptr;
  std::function<void(const kafka::Record&)> on_record_;
  std::size_t stored_bytes_ = 0;
  int members_seen_ = 0;
};

}  // namespace skerry::platform::simulator
