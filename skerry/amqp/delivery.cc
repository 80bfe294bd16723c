// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/delivery.h"

#include <utility>

#include "skerry/amqp/connection/session.h"

namespace skerry::amqp {

Delivery::Delivery(std::shared_ptr<internal::Session> session, std::uint64_t tag, bool redelivered, Message&& message)
    : session_(std::move(session)), tag_(tag), redelivered_(redelivered), message_(std::move(message)) {}

Delivery& Delivery::operator=(Delivery&& other) noexcept {
  if (this == &other) return *this;
  requeue();
  session_ = std::move(other.session_);
  tag_ = other.tag_;
  redelivered_ = other.redelivered_;
  message_ = std::move(other.message_);
  return *this;
}

bool Delivery::is_held() const { return session_ && session_->is_open(); }

void Delivery::ack() {
  if (session_) std::exchange(session_, nullptr)->settle(internal::Method::kBasicAck, tag_, false);
}

void Delivery::reject() {
  if (session_) std::exchange(session_, nullptr)->settle(internal::Method::kBasicReject, tag_, false);
}

void Delivery::requeue() {
  if (session_) std::exchange(session_, nullptr)->settle(internal::Method::kBasicReject, tag_, true);
}

}  // namespace skerry::amqp
