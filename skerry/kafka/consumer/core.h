// SPDX-License-Identifier: Apache-2.0
//
// ConsumerCore is the state shared by a Consumer and its background task. Receivers take records directly from
// librdkafka's queues. The background task handles all other events, and only it assigns and unassigns partitions.
//
// Invariants, under mutex_:
//  1. librdkafka requests one assignment or revocation at a time and waits for the response. `revocation_` is the
//     pending one.
//  2. A partition yields records from when its Assigned is added to `events_` until its Revoked is added.
//  3. `changed_` is reset in the critical section that found all queues empty, and set in the one that added an item.
//     For items that librdkafka adds, it is set after the doorbell rings.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/consumer/assigned_partitions.h"
#include "skerry/kafka/consumer/commit_queue.h"
#include "skerry/kafka/internal/model.h"
#include "skerry/kafka/librdkafka/instance.h"

namespace skerry::kafka::internal {

class ConsumerCore : public WithModel<ModelConsumer> {
 public:
  explicit ConsumerCore(ConsumerOptions options) : options_(std::move(options)) {}

  /// Joins the group and starts the serving task on this worker.
  static Task<> start(std::shared_ptr<ConsumerCore> self);
  static Task<std::optional<Incoming>> receive(std::shared_ptr<ConsumerCore> self);
  static Task<> commit(std::shared_ptr<ConsumerCore> self, std::vector<PartitionOffset> offsets);
  static Task<std::vector<PartitionOffset>> committed(std::shared_ptr<ConsumerCore> self,
                                                      std::vector<TopicPartition> partitions);
  static Task<> close(std::shared_ptr<ConsumerCore> self);
  enum class Goodbye : std::uint8_t { kConfirmed, kUnconfirmed };
  /// Non-blocking close(). kUnconfirmed means that no receiver is left to confirm revocations. Thread-safe.
  void begin_close(Goodbye goodbye);

  void confirm(const Revoked& revoked);
  void set_paused(const std::vector<TopicPartition>& partitions, bool paused);
  Result<> seek(const std::vector<PartitionOffset>& offsets);
  std::vector<TopicPartition> assignment() const;
  std::vector<PartitionLag> lag() const;
  ConnectionState connection() const { return watch_->state(); }
  ConsumerStats stats() const;

 private:
  using Clock = std::chrono::steady_clock;
  /// For the requests of detect_recreated_topics, which cannot be cancelled and so may delay a stop.
  static constexpr std::chrono::seconds kCommitCheckTimeout{3};
  /// From an assignment that lacks a topic to the check of the other members. It doubles while topics stay unassigned.
  static constexpr std::chrono::seconds kAssignmentCheckDelay{5};
  static constexpr std::chrono::seconds kMaxAssignmentCheckDelay{300};
  struct Revocation {
    std::uint64_t id;
    Clock::time_point deadline;
    bool confirmed = false;
  };

  static Task<> serve(std::shared_ptr<ConsumerCore> self);
  static Task<> serve_until_closed(std::shared_ptr<ConsumerCore> self);
  static Task<> end(std::shared_ptr<ConsumerCore> self);
  /// Prepares an instance with the current credentials. It joins the group after the present one has left.
  static Task<> renew(std::shared_ptr<ConsumerCore> self);
  /// Starts leaving the group, once, if there is a successor. Returns true when the successor should take over.
  bool advance_renewal();
  static Task<> finish_renewal(std::shared_ptr<ConsumerCore> self);
  /// Closes immediately, without waiting for confirmations.
  void hurry();
  static Task<> take_event(std::shared_ptr<ConsumerCore> self, EventPtr event);
  static Task<> take_assignment(std::shared_ptr<ConsumerCore> self, std::vector<TopicPartition> partitions);
  static Task<> take_revocation(std::shared_ptr<ConsumerCore> self, std::vector<TopicPartition> partitions);
  /// Requests a rebalance if one of `topics` is assigned to no member. Ends when the assignment is replaced. It is a
  /// task of its own, because its requests can wait behind fetches.
  static Task<> check_assignment(std::shared_ptr<ConsumerCore> self, std::vector<std::string> topics,
                                 std::uint64_t assignment);
  bool take_rejoin_request();
  static Task<> rejoin_group(std::shared_ptr<ConsumerCore> self);
  std::vector<std::string> subscription() const;
  static Task<> finish_revocation(std::shared_ptr<ConsumerCore> self);
  static Task<std::vector<PartitionOffset>> fetch_committed(std::shared_ptr<ConsumerCore> self,
                                                            std::vector<TopicPartition> partitions,
                                                            std::chrono::milliseconds timeout);
  /// Rewinds the partitions whose committed offset has vanished, and returns the offsets that are still valid.
  static Task<std::vector<PartitionOffset>> rewind_recreated(std::shared_ptr<ConsumerCore> self,
                                                             std::vector<PartitionOffset> offsets);
  Result<> rewind_if_commit_vanished(const PartitionOffset& stored);
  bool has_partitions() const;
  /// True once the pending revocation can be acknowledged.
  bool revocation_is_due();
  /// Starts leaving the group, once, after close(). Returns false when the serving task should exit.
  bool advance_close();
  /// How long the serving task may wait for the doorbell.
  std::chrono::nanoseconds time_to_next_look() const;

  /// Returns the next result for receive(). Requires the lock.
  std::optional<Result<std::optional<Incoming>>> next_incoming();
  std::optional<Result<Record>> next_record();
  bool is_about_optional_topic(const Error& error) const;
  void wake_receivers();
  void add_event(Incoming event);
  void take_stray_records(rd_kafka_op_s* event);
  void take_error(rd_kafka_op_s* event);
  void take_commit_answer(rd_kafka_op_s* event);
  /// Sends the queued commits. Requires the lock.
  void send_commits();
  Result<> check_commit(const std::vector<PartitionOffset>& offsets) const;

  const ConsumerOptions options_;
  const std::shared_ptr<Doorbell> doorbell_ = std::make_shared<Doorbell>();
  const std::shared_ptr<ConnectionWatch> watch_ = std::make_shared<ConnectionWatch>();

  mutable std::mutex mutex_;
  // Null before start and after shutdown.
  std::shared_ptr<Instance> instance_;
  std::shared_ptr<Instance> successor_;
  Clock::time_point renewal_deadline_ = Clock::time_point::max();
  AssignedPartitions partitions_;
  std::deque<Incoming> events_;
  std::optional<Error> refusal_;
  std::optional<Revocation> revocation_;
  std::uint64_t last_revocation_ = 0;
  CommitQueue commits_;
  ConsumerStats stats_;
  std::chrono::seconds assignment_check_delay_ = kAssignmentCheckDelay;
  bool rejoin_requested_ = false;
  bool closing_ = false;
  bool unconfirmed_ = false;
  bool goodbye_said_ = false;
  bool ended_ = false;
  Clock::time_point close_deadline_{};
  Event changed_;
  Event closed_;
};

}  // namespace skerry::kafka::internal
