// SPDX-License-Identifier: Apache-2.0
//
// Consumer receives the messages of one queue. Create it with Client::consume (skerry/amqp/client.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "skerry/amqp/delivery.h"
#include "skerry/async/task.h"

namespace skerry::amqp {

namespace internal {
class Link;
}

struct ConsumeOptions {
  /// The maximum number of unsettled deliveries; at least 1.
  std::uint16_t prefetch = 100;
  /// Subscribes again after a lost connection. If false, receive() fails with UNAVAILABLE instead. A consumer of a
  /// stream that has the argument "x-stream-offset" continues after the last message that it has received.
  bool resubscribe = true;
  /// Further arguments, such as {"x-priority", 10}.
  Table arguments = {};
};

/// Use it on one worker, with one receive() at a time. Destroying the consumer requeues its unsettled deliveries.
class Consumer {
 public:
  Consumer(Consumer&&) noexcept = default;
  Consumer& operator=(Consumer&&) = delete;
  ~Consumer();

  /// Waits for the next message, and for the broker while it is unreachable. Returns nullopt after cancel(), once the
  /// prefetched messages have been received. A cancelled call consumes nothing. Errors: NOT_FOUND if the queue was
  /// deleted, UNAUTHENTICATED, PERMISSION_DENIED, and FAILED_PRECONDITION if the client is closed.
  Task<std::optional<Delivery>> receive();
  /// Asks the broker to stop delivering. Deliveries can still be settled.
  void cancel();
  /// Waits until the broker has received all earlier acknowledgements and rejections.
  Task<> flush();

 private:
  friend class Client;
  Consumer(std::shared_ptr<internal::Link> link, std::string queue, ConsumeOptions options);
  Task<> subscribe();
  Task<> resubscribe();
  void note_stream_offset(const Message& received);

  std::shared_ptr<internal::Link> link_;
  std::string queue_;
  ConsumeOptions options_;
  std::shared_ptr<internal::Session> session_;
  bool cancelled_ = false;
};

}  // namespace skerry::amqp
