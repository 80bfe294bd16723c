// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/consumer.h"

#include <string_view>

#include "skerry/amqp/connection/link.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"

namespace skerry::amqp {

Consumer::Consumer(std::shared_ptr<internal::Link> link, std::string queue, ConsumeOptions options)
    : link_(std::move(link)), queue_(std::move(queue)), options_(std::move(options)) {}

Consumer::~Consumer() {
  if (!session_) return;
  // The owner of a subscription that was lost needs the queue back to subscribe again.
  const bool is_lost = !options_.resubscribe && !session_->is_open();
  if (!cancelled_) link_->declarations().remove_consumer(queue_, is_lost);
  session_->close();
}

Task<> Consumer::subscribe() {
  const std::shared_ptr<internal::Connection> connection = co_await link_->connection();
  const std::shared_ptr<internal::Session> session = co_await connection->open_session();
  Defer close([&] { session->close(); });
  session->send(internal::basic_qos(options_.prefetch));
  co_await session->call(internal::basic_consume(queue_, options_.arguments));
  close.cancel();
  if (!session_) link_->declarations().add_consumer(queue_);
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
    if (std::optional<Delivery> delivery = session_->take_delivery()) {
      note_stream_offset(delivery->message());
      co_return delivery;
    }
    if (cancelled_) co_return std::nullopt;
    if (!options_.resubscribe) {
      co_return Error::unavailable("the subscription to {} ended: {}", queue_, session_->error().message())
          .as_server_fault();
    }
    co_await resubscribe();
  }
}

void Consumer::note_stream_offset(const Message& received) {
  constexpr std::string_view kOffset = "x-stream-offset";
  for (Field& argument : options_.arguments) {
    if (argument.name != kOffset) continue;
    if (const auto* offset = find<std::int64_t>(received.headers, kOffset)) argument.value = *offset + 1;
  }
}

void Consumer::cancel() {
  if (!std::exchange(cancelled_, true)) link_->declarations().remove_consumer(queue_, false);
  session_->send(internal::basic_cancel());
}

Task<> Consumer::flush() {
  // The broker handles the methods of a channel in order, so any round trip will do.
  const std::shared_ptr<internal::Session> session = session_;
  co_await link_->bounded(session->call(internal::basic_qos(options_.prefetch)));
}

}  // namespace skerry::amqp
