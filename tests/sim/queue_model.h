// SPDX-License-Identifier: Apache-2.0
//
// A model of Kafka for the work queue "jobs": its topics, and a consumer group with eager rebalances, session timeouts
// and fenced commits. Requests and responses take time and can be lost. Everything above the consumer is the real code.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "skerry/kafka/record.h"
#include "skerry/queue/storage/storage.h"
#include "skerry/sim/host.h"

namespace skerry::queue::internal {

class QueueModel {
 public:
  static constexpr std::chrono::milliseconds kSessionTimeout{500};

  QueueModel();

  /// Returns the broker for a program on this host.
  std::shared_ptr<Broker> connect(const sim::Host& host);
  /// Runs the group coordinator until it is cancelled.
  Task<> coordinate();

  /// Whether the committed offsets have passed every task.
  bool is_empty() const;
  /// Whether any task has been put into a lane that has one partition.
  bool has_used(Lane lane) const;

  /// The hosts that are cut off from the broker.
  std::set<const sim::Host*> unreachable;
  /// The probability that a request or its response is lost.
  double loss_chance = 0;

 private:
  class Client;
  class Lanes;
  class Member;
  struct Session;
  struct Partition {
    std::vector<kafka::Record> log;
    std::int64_t committed = -1;
    std::string metadata;
    std::uint64_t last_commit = 0;
  };

  bool reaches(const sim::Host& host) const { return host.is_up() && !unreachable.contains(&host); }
  /// One way between the host and the broker.
  Task<> travel(const sim::Host* host) const;
  void check_heartbeat(Session& session);
  void rebalance();

  std::map<kafka::TopicPartition, Partition> partitions_;
  std::vector<Envelope> dead_;
  std::vector<std::shared_ptr<Session>> sessions_;
  bool is_balanced_ = true;
  std::uint64_t generation_ = 0;
  std::uint64_t commits_ = 0;
};

}  // namespace skerry::queue::internal
