// SPDX-License-Identifier: Apache-2.0
//
// Broker is the connection to RabbitMQ or Kafka that the work queues of a process share. Service creates one; other
// programs do it themselves:
//
//   auto broker = co_await queue::Broker::make({.amqp = url});
//   const queue::Queue<SendEmail> emails(broker, "email");
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>

#include "skerry/async/task.h"
#include "skerry/queue/options.h"

namespace skerry::queue {

namespace internal {
class Storage;
class UntypedQueue;
}  // namespace internal

struct BrokerOptions {
  /// The URL of RabbitMQ (amqp::ClientOptions::url). Takes precedence over `kafka`.
  std::string amqp = {};
  /// The comma-separated addresses of Kafka or the embedded broker.
  std::string kafka = {};
  std::map<std::string, std::string> kafka_properties = {};
  /// The client's name in the broker's logs.
  std::string name = "skerry";
  /// How long a push waits for the broker.
  std::chrono::milliseconds timeout{30'000};
};

/// Thread-safe.
class Broker {
 public:
  /// Does not connect. Errors: INVALID_ARGUMENT for a malformed URL, or if no broker is given.
  static Result<std::shared_ptr<Broker>> make(BrokerOptions options);
  virtual ~Broker() = default;

  /// Closes the connections. Stop the workers first.
  virtual Task<> close() = 0;

 private:
  friend class internal::UntypedQueue;
  /// The broker must outlive the result.
  virtual std::unique_ptr<internal::Storage> storage(const std::string& queue, QueueOptions options) = 0;
};

}  // namespace skerry::queue
