// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/consumer.h"

#include "skerry/amqp/connection/link.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"

namespace skerry::amqp {

Consumer::Consumer(std::shared_ptr<internal::Link> link, std::string queue, ConsumeOptions options)
    : link_(std::move(link)), queue_(std::move(queue)), options_(std::move(options)) {}

Consumer::~Consumer() {
  if (session_) session_->close();
}

Task<> Consumer::subscribe() {
  const std::shared_ptr<internal::Connection> connection = co_await link_->connection();
  const std::shared_ptr<internal::Session> session = co_await connection->open_session();
  Defer close([&] { session->close(); });
  session->send(internal::basic_qos(options_.prefetch));
  co_await session->call(internal::basic_consume(queue_, options_.arguments));
  close.cancel();
  session_ = session;
  if (cancelled_) cancel();
}

Task<> Consumer::resubscribe() {
  Backoff backoff(internal::kReconnectBackoff);
  while (!cancelled_ && !session_->is_open()) {
    co_await sleep(backoff.next());
    Result<> subscribed = co_await link_->bounded(subscribe()).result();
    if (!subscribed && !internal::is_transient(subscribed.error())) co_await std::move(subscribed);
  }
}

Task<std::optional<Delivery>> Consumer::receive() {
  for (;;) {
    co_await session_->readable();
    if (std::optional<Delivery> delivery = session_->take_delivery()) co_return delivery;
    if (cancelled_) co_return std::nullopt;
    if (!options_.resubscribe) {
      co_return Error::unavailable("the subscription to {} ended: {}", queue_, session_->error().message());
    }
    co_await resubscribe();
  }
}

void Consumer::cancel() {
  cancelled_ = true;
  session_->send(internal::basic_cancel());
}

Task<> Consumer::flush() {
  // The broker handles the methods of a channel in order, so any round trip will do.
  const std::shared_ptr<internal::Session> session = session_;
  co_await link_->bounded(session->call(internal::basic_qos(options_.prefetch)));
}

}  // namespace skerry::amqp
