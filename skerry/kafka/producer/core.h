// SPDX-License-Identifier: Apache-2.0
//
// ProducerCore is the state shared by a Producer and its background task. Any worker passes records to librdkafka. Only
// the background task reads delivery reports and replaces the client after a fatal error or a change of credentials.
//
// Invariants:
//  1. A record is in `in_flight_`, sorted by ticket, from before librdkafka receives it until its outcome is known. Its
//     value stays there because librdkafka points to it.
//  2. A record's queue space is released when it leaves `in_flight_`.
//  3. librdkafka's own queue is larger than the max_queued_* limits, so it is never full.
//  4. `usable_` is reset only while the instance is broken, outdated or absent, and is set after each change of that
//  state.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <span>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/kafka/internal/model.h"
#include "skerry/kafka/librdkafka/instance.h"
#include "skerry/kafka/librdkafka/pending.h"
#include "skerry/kafka/producer.h"
#include "skerry/resilience/backoff.h"

namespace skerry::kafka::internal {

struct RunEnd {
  std::size_t acknowledged = 0;
  /// The broker may then have stored further records, but none without all those before it.
  bool has_failed = false;
};

class ProducerCore : public WithModel<ModelProducer> {
 public:
  /// A gapless producer stops at the first record that fails, and is only for send_run().
  explicit ProducerCore(ProducerOptions options, bool is_gapless = false);

  /// Opens the first instance and starts the serving task on this worker.
  static Task<> start(std::shared_ptr<ProducerCore> self);
  static Task<Delivery> send(std::shared_ptr<ProducerCore> self, Record record);
  /// Sends the first records to the partition, as many as it can without a wait or the risk of a gap.
  static Task<RunEnd> send_run(std::shared_ptr<ProducerCore> self, TopicPartition to, std::span<const Record> records);
  static Task<> prepare(std::shared_ptr<ProducerCore> self, std::string topic);
  /// Asks for the topic's partitions until the broker answers. Has no time limit.
  static Task<> learn_partitions(std::shared_ptr<ProducerCore> self, std::string topic);
  /// Runs `wait` for at most the delivery timeout, and then fails as a record would.
  Task<> within_delivery_timeout(std::string topic, Task<> wait) const;
  static Task<> flush(std::shared_ptr<ProducerCore> self);
  static Task<> close(std::shared_ptr<ProducerCore> self);
  /// Non-blocking close(). Thread-safe.
  void begin_close();

  ConnectionState connection() const { return watch_->state(); }
  ProducerStats stats() const;
  /// Injects a fatal idempotent-producer error into librdkafka. For tests.
  void break_instance();

 private:
  static constexpr BackoffPolicy kReopenBackoff{.first = std::chrono::milliseconds(100),
                                                .max = std::chrono::seconds(10)};

  struct InFlight {
    std::uint64_t ticket = 0;
    std::size_t bytes = 0;
    std::optional<std::string> value;
    std::shared_ptr<Pending<Delivery>> pending;
    std::list<InFlight>::iterator self = {};
  };
  struct Flush {
    std::uint64_t below_ticket;
    std::shared_ptr<Event> done;
  };
  /// Holds a record's reserved queue space until the record is in flight.
  class Room {
   public:
    explicit Room(ProducerCore& core) : core_(core) {}
    ~Room();
    Room(const Room&) = delete;
    Room& operator=(const Room&) = delete;
    Task<> take(std::size_t bytes);
    bool try_take(std::size_t bytes);
    /// Makes finish() responsible for releasing the space. take_back() reverses this on failure.
    std::size_t keep();
    void take_back(std::size_t bytes);

   private:
    ProducerCore& core_;
    std::size_t records_ = 0;
    std::size_t bytes_ = 0;
  };
  enum class HandOver : std::uint8_t { kAccepted, kNoInstance };

  static Task<> serve(std::shared_ptr<ProducerCore> self);
  static Task<> serve_until_closed(std::shared_ptr<ProducerCore> self);
  /// Destroys the instance, if there is one, and fails the records that were in flight.
  static Task<> retire_instance(std::shared_ptr<ProducerCore> self, Error reason);
  /// Has the instance retired once its records are acknowledged. New sends wait, so that they overtake none.
  static Task<> renew(std::shared_ptr<ProducerCore> self);
  /// The time until an outdated instance is retired; the maximum if it is not outdated.
  std::chrono::nanoseconds time_to_retire() const;
  static Task<> open_requested_instance(std::shared_ptr<ProducerCore> self);
  /// Asks the serving task for an instance; the caller then waits for `usable_`. Fails if the last instance was refused
  /// and the next attempt is not due. Needs both locks.
  Result<> request_instance();
  /// Delays the next instance after this failure.
  void back_off(const Error& reason);
  /// The time until a requested instance may be opened; the maximum if none is requested.
  std::chrono::nanoseconds time_to_open() const;
  static Task<std::shared_ptr<Instance>> open(std::shared_ptr<ProducerCore> self);
  Result<> check(const Record& record) const;
  /// Needs instance_mutex_.
  Result<HandOver> hand_over(Record& record, Room& room, const std::shared_ptr<Pending<Delivery>>& pending);
  std::vector<std::shared_ptr<Pending<Delivery>>> hand_over_run(const TopicPartition& to,
                                                                std::span<const Record> records);
  /// Has the instance retired now, which fails its records.
  void abandon_instance();
  /// Takes up to a batch of events from the library. True if there may be more.
  bool take_events(Instance& instance);
  void take_reports(const Instance& instance, rd_kafka_op_s* event);
  /// Moves the entry to `keep`, if given, instead of freeing it.
  void finish(std::list<InFlight>::iterator in_flight, Result<Delivery> result, std::list<InFlight>* keep = nullptr);
  /// Fails all records in flight and moves their entries to `keep`. Precondition: there is no instance.
  void fail_in_flight(const Error& error, std::list<InFlight>& keep);
  /// Returns the timeout for waiting on events, or nullopt when the serving task should exit.
  std::optional<std::chrono::nanoseconds> time_left() const;

  const ProducerOptions options_;
  const bool is_gapless_;
  const std::chrono::milliseconds delivery_timeout_;
  const std::shared_ptr<Doorbell> doorbell_ = std::make_shared<Doorbell>();
  const std::shared_ptr<ConnectionWatch> watch_ = std::make_shared<ConnectionWatch>();

  Semaphore records_;
  Semaphore bytes_;
  // So that an outage costs one thread of the blocking pool, however many topics there are.
  Mutex learning_;

  // Held shared to submit a record or look up a topic, and exclusively to replace the instance.
  std::shared_mutex instance_mutex_;
  std::shared_ptr<Instance> instance_;
  // Wakes the sends that wait for an instance.
  Event usable_;

  mutable std::mutex mutex_;
  std::list<InFlight> in_flight_;
  std::uint64_t next_ticket_ = 0;
  std::list<Flush> flushes_;
  // Set when the topic was looked up.
  std::map<std::string, std::shared_ptr<Event>> prepared_;
  // Gapless: until when the partition's broker is sure to know this instance's sequence numbers.
  std::map<TopicPartition, std::chrono::steady_clock::time_point> known_until_;
  bool instance_requested_ = false;
  std::optional<Error> failure_;  // of the last instance
  Backoff reopen_backoff_{kReopenBackoff};
  std::chrono::steady_clock::time_point reopen_at_{};
  std::optional<std::chrono::steady_clock::time_point> retire_at_;
  bool closing_ = false;
  std::chrono::steady_clock::time_point close_deadline_{};
  ProducerStats stats_;
  Event closed_;
};

}  // namespace skerry::kafka::internal
