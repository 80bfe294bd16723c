// SPDX-License-Identifier: Apache-2.0
//
// Producer sends records to Kafka and reports when each is stored. One per process is enough: all workers share it, and
// it batches their records. After a successful send(), the record is as durable as `acks` specifies. By default it is
// stored exactly once, on all in-sync replicas.
//
//   std::shared_ptr<kafka::Producer> producer = co_await kafka::Producer::create({.connection = {.brokers = url}});
//   kafka::Delivery stored = co_await producer->send({.topic = "orders", .key = "o-17", .value = payload});
//   co_await producer->close();
//
// Ordering: records that one worker sends to one partition are stored in the order in which the sends started. A failed
// record does not stop later ones. To rule out gaps, await each send before starting the next.
//
// Errors of send() have two details. "retry" is "yes" if the same record may succeed later. "stored" is "no" if the
// record is certainly not stored, and "unknown" otherwise.
//
//   NOT_FOUND            The topic does not exist and is not auto-created. Use Admin::create_topic.
//   INVALID_ARGUMENT     The broker rejected the record as malformed, or the partition does not exist.
//   RESOURCE_EXHAUSTED   The record exceeds max_record_bytes or the limit of the broker or topic.
//   PERMISSION_DENIED    An access right is missing.
//   UNAUTHENTICATED      The credentials were rejected.
//   DEADLINE_EXCEEDED    delivery_timeout expired (brokers down or overloaded). A record in flight may still be
//                        stored, so sending it again can create a duplicate.
//   UNAVAILABLE          Too few in-sync replicas, or the producer was closed before the broker responded.
//   ABORTED              The idempotent producer hit a fatal error, and the next send gets a new producer id. The
//                        record may be stored. Ordering is not guaranteed across this error.
//   FAILED_PRECONDITION  The producer is closed.
//
// Cancellation ends a send immediately. A record that was still waiting for queue space is not sent. Any other record
// may or may not be stored.
//
// Threads and fork(): librdkafka runs its own threads. A forked child must not use or destroy an inherited Producer, so
// create clients after the fork. A child that calls exec or _exit is safe: all descriptors are close-on-exec.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "skerry/async/task.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka {

enum class Compression : std::uint8_t { kNone, kGzip, kSnappy, kLz4, kZstd };

/// When a record counts as stored.
enum class Acks : std::uint8_t {
  /// All in-sync replicas have it. Required for `idempotent`.
  kAll,
  /// The partition leader has it.
  kLeader,
};

struct ProducerOptions {
  ConnectionOptions connection = {};
  Acks acks = Acks::kAll;
  /// Lets the broker deduplicate records that are resent after a lost response, and keep their order.
  bool idempotent = true;
  /// How long a record waits to be batched with others for its partition. This is the minimum latency of a send at low
  /// load. 0 sends immediately.
  std::chrono::milliseconds linger{1};
  Compression compression = Compression::kNone;
  /// The timeout from enqueueing a record to the broker's response, including retries.
  std::chrono::milliseconds delivery_timeout{30'000};
  /// Limits on records that are queued or in flight. Further sends wait in FIFO order.
  std::size_t max_queued_records = 10'000;
  std::size_t max_queued_bytes = std::size_t{64} << 20;
  /// The maximum record size, including key and headers. The broker has its own limit (message.max.bytes).
  std::size_t max_record_bytes = 1'000'000;
  /// How long close(), or the clean-up after the destructor, waits for records in flight.
  std::chrono::milliseconds close_limit{10'000};
  /// Connects at the first send() or prepare() instead of in create(), and reports invalid property values there. For
  /// programs that may never write: an idempotent producer needs the Write permission as soon as it connects.
  bool open_on_first_use = false;
};

/// Where a record was stored.
struct Delivery {
  TopicPartition partition;
  ///  1 if the broker did not report it, which happens when an earlier attempt already stored the record.
  std::int64_t offset = -1;
  friend bool operator==(const Delivery&, const Delivery&) = default;
};

/// Counters since the producer was created, and the current queue size.
struct ProducerStats {
  std::uint64_t delivered = 0;
  std::uint64_t failed = 0;
  /// Sends that had to wait for queue space.
  std::uint64_t waited = 0;
  /// How often a fatal error forced the idempotent producer to get a new producer id.
  std::uint64_t recreated = 0;
  std::size_t queued_records = 0;
  std::size_t queued_bytes = 0;
};

namespace internal {
class ProducerCore;
class RecordSender;
}  // namespace internal

/// Thread-safe. Must outlive the tasks that use it, so they should hold the shared pointer.
class Producer {
 public:
  /// Creates a producer without waiting for a broker; unreachable brokers are retried forever. Its background task runs
  /// on the calling worker. Errors: INVALID_ARGUMENT, naming the invalid option.
  static Task<std::shared_ptr<Producer>> create(ProducerOptions options);
  /// If close() was not called, records in flight get close_limit to complete in the background.
  ~Producer();
  Producer(const Producer&) = delete;
  Producer& operator=(const Producer&) = delete;

  /// Sends the record and waits for the broker's response. See the top of this file for errors and cancellation. The
  /// value is not copied until it is written to the outgoing batch.
  Task<Delivery> send(Record record);

  /// Fetches the topic's metadata, once per topic, and gives up without an error after one second. Without it, a record
  /// for an unknown topic waits for librdkafka's next metadata request, which happens once a second.
  Task<> prepare(std::string topic);

  /// Waits until every record that is now queued or in flight is delivered or has failed. Does not include sends that
  /// are still waiting for queue space.
  Task<> flush();

  /// Rejects new sends and those waiting for queue space, waits up to close_limit for records in flight, fails the
  /// rest, and closes the connections. A second call waits for the first. Cancellation does not interrupt it.
  Task<> close();

  ConnectionState connection() const;
  ProducerStats stats() const;

 private:
  friend class internal::RecordSender;

  explicit Producer(std::shared_ptr<internal::ProducerCore> core);
  std::shared_ptr<internal::ProducerCore> core_;
};

}  // namespace skerry::kafka
