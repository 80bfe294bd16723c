// SPDX-License-Identifier: Apache-2.0
//
// Delivery is a received message that the broker keeps until it is settled by ack(), reject() or requeue().
#pragma once

#include <cstdint>
#include <memory>

#include "skerry/amqp/message.h"

namespace skerry::amqp {

namespace internal {
class Session;
}

/// Move-only, and usable on any worker. Settling does not wait, and only the first call has an effect. A delivery that
/// is destroyed unsettled is requeued.
class Delivery {
 public:
  Delivery(Delivery&&) noexcept = default;
  Delivery& operator=(Delivery&& other) noexcept;
  ~Delivery() { requeue(); }

  Message& message() { return message_; }
  const Message& message() const { return message_; }
  /// True if a consumer may have received the message before.
  bool redelivered() const { return redelivered_; }
  /// False once the delivery is settled, or its connection or consumer is gone. In the latter cases the broker delivers
  /// the message again.
  bool is_held() const;

  /// Removes the message from its queue.
  void ack();
  /// Sends the message to the queue's dead-letter exchange, or drops it if there is none.
  void reject();
  /// Returns the message to its queue for immediate redelivery.
  void requeue();

 private:
  friend class internal::Session;
  Delivery(std::shared_ptr<internal::Session> session, std::uint64_t tag, bool redelivered, Message&& message);

  std::shared_ptr<internal::Session> session_;
  std::uint64_t tag_;
  bool redelivered_;
  Message message_;
};

}  // namespace skerry::amqp
