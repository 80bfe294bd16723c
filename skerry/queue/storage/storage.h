// SPDX-License-Identifier: Apache-2.0
//
// What a work queue needs from a broker. Retries, delays and priorities are built on top, once for all brokers.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "skerry/queue/broker.h"
#include "skerry/queue/storage/envelope.h"

namespace skerry::queue::internal {

inline constexpr std::chrono::seconds kMaxDrainTimeout = std::chrono::minutes(30);
/// How long each step of handing tasks back may wait for the broker.
inline constexpr std::chrono::seconds kHandBackTimeout{3};
inline constexpr BackoffPolicy kBrokerBackoff{.first = std::chrono::milliseconds(50), .max = std::chrono::seconds(2)};

/// A worker's hold on one stored task. Unless the worker finishes it, the task is delivered again as interrupted.
class Lease {
 public:
  virtual ~Lease() = default;

  /// False if the broker has already taken the task back.
  virtual bool is_held() const = 0;
  /// Removes the task from its lane.
  virtual Task<> finish() = 0;
  /// Waits until a crash of this process would leave the task marked as interrupted.
  virtual Task<> record_start() { co_return; }
  /// Waits until a crash of this process would not undo finish().
  virtual Task<> record_finish() { co_return; }

  Lane lane;
  Envelope task;
  /// An earlier worker held the task and did not finish it.
  bool interrupted = false;
  /// Set before finish() if the handler has succeeded.
  bool succeeded = false;
};

/// One worker's subscription to kConsumedLanes. Not thread-safe. Must outlive its leases.
class Subscription {
 public:
  using Start = std::function<void(std::unique_ptr<Lease>)>;

  virtual ~Subscription() = default;
  /// Passes on leases, up to each lane's capacity. Ends when the broker wants them back or the connection is lost.
  virtual Task<> deliver(Start start) = 0;
  /// After deliver() has ended in any way: passes on the leases that were still on their way.
  virtual Task<> stop_delivery(Start start) = 0;
  /// After all leases are destroyed: lets other workers take over. deliver() may then be called again.
  virtual Task<> release() = 0;
};

/// The lanes of one queue, created on first use. Thread-safe. Must outlive its subscriptions.
class Storage {
 public:
  struct Verdict {
    bool remove = false;
    /// Ends the sweep after this task.
    bool last = false;
  };
  using Visitor = std::function<Task<Verdict>(Envelope)>;

  explicit Storage(std::string queue) : queue_(std::move(queue)) {}
  virtual ~Storage() = default;

  const std::string& queue() const { return queue_; }
  std::string name_of(Lane lane) const { return queue_ + std::string(lane.suffix); }
  /// The value of the span attribute messaging.system.
  virtual std::string_view system() const = 0;
  /// Whether its workers may have different clocks.
  virtual bool spans_machines() const { return true; }

  /// Puts a new task into its first lane, and counts it.
  virtual Task<> add(Envelope task);
  /// Waits until the task is durable.
  virtual Task<> put(Lane lane, Envelope task) = 0;
  virtual std::unique_ptr<Subscription> subscribe(const WorkOptions& options) = 0;
  /// Visits up to `limit` of the tasks that are in kDeadLane at the start of the call, oldest first.
  virtual Task<> sweep_dead(std::size_t limit, Visitor visit) = 0;

 private:
  const std::string queue_;
};

Result<std::shared_ptr<Broker>> make_rabbitmq_broker(const BrokerOptions& options);
std::shared_ptr<Broker> make_kafka_broker(BrokerOptions options);

}  // namespace skerry::queue::internal
