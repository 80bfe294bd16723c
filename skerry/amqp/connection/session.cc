// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/session.h"

#include <algorithm>
#include <utility>

#include "skerry/base/defer.h"

namespace skerry::amqp::internal {
namespace {

// Such as a size, a property or a forbidden routing key. A missing or forbidden exchange concerns every message.
bool refuses_one_message(const Error& error) {
  if (error.detail("reply_code").empty()) return false;
  // RabbitMQ sends the same code for a forbidden routing key and a forbidden exchange; only its text differs.
  return error.code() == Code::kFailedPrecondition ||
         (error.code() == Code::kPermissionDenied && error.message().contains("topic"));
}

Error shared_refusal(const Error& refusal, bool was_sent) {
  return Error::unavailable("the channel was closed over one of several messages: {}", refusal.message())
      .with_detail("refused", was_sent ? "possibly" : "no");
}

}  // namespace

Session::Session(std::shared_ptr<Output> output, std::uint16_t channel)
    : output_(std::move(output)), channel_(channel) {
  write_request(channel_open(), nullptr);
}

void Session::write_request(const Request& request, Reply* reply) {
  output_->send(channel_, request);
  replies_.push_back(reply);
}

void Session::send(const Request& request) {
  const std::lock_guard lock(output_->mutex);
  if (open_) write_request(request, nullptr);
}

Task<> Session::await_reply(Request request, Reply& reply) {
  const std::size_t max_bytes = output_->tuning.max_frame_bytes;
  if (!request.valid || request.payload.size() + kFrameOverheadBytes > max_bytes) {
    co_await oversized_fields_error(max_bytes);
  }
  {
    const std::lock_guard lock(output_->mutex);
    if (!open_) {
      reply.arguments = fail(*error_);
      co_return;
    }
    write_request(request, &reply);
  }
  Defer abandon([&] {
    const std::lock_guard lock(output_->mutex);
    std::ranges::replace(replies_, &reply, static_cast<Reply*>(nullptr));
    if (reply.content) write_settlement(Method::kBasicReject, reply.content->tag, true);
  });
  co_await reply.done.wait();
  abandon.cancel();
}

Task<std::string> Session::call(Request request) {
  Reply reply;
  co_await await_reply(std::move(request), reply);
  co_return co_await std::move(reply.arguments);
}

Task<std::optional<Delivery>> Session::get(std::string queue) {
  Reply reply;
  co_await await_reply(basic_get(queue), reply);
  co_await std::move(reply.arguments);
  if (!reply.content) co_return std::nullopt;
  Content& content = *reply.content;
  co_return Delivery(shared_from_this(), content.tag, content.redelivered, std::move(content.message));
}

Result<bool> Session::try_publish(Confirm& confirm) {
  const std::lock_guard lock(output_->mutex);
  if (!open_) return fail(refuses_one_message(*error_) ? shared_refusal(*error_, false) : *error_);
  if (!output_->has_room()) {
    output_->room_changed.reset();
    return false;
  }
  if (first_sequence_ == 0) {
    write_request(confirm_select(), nullptr);
    first_sequence_ = 1;
  }
  Result<> written =
      append_publish(output_->buffer(), channel_, *confirm.message, confirm.mandatory, output_->tuning.max_frame_bytes);
  if (!written) return fail(std::move(written));
  confirm.sequence = first_sequence_ + published_.size();
  published_.push_back({.waiter = &confirm});
  ++output_->unconfirmed;
  return true;
}

Task<> Session::publish(const Message* message, bool mandatory) {
  Confirm confirm;
  confirm.message = message;
  confirm.mandatory = mandatory;
  while (!co_await try_publish(confirm)) co_await output_->room_changed.wait();
  Defer abandon([&] {
    const std::lock_guard lock(output_->mutex);
    if (!confirm.done.is_set()) published_[confirm.sequence - first_sequence_].waiter = nullptr;
  });
  co_await confirm.done.wait();
  abandon.cancel();
  co_await std::move(confirm.outcome);
}

std::optional<Delivery> Session::take_delivery() {
  const std::lock_guard lock(output_->mutex);
  if (deliveries_.empty()) return std::nullopt;
  Content& content = deliveries_.front();
  Delivery delivery(shared_from_this(), content.tag, content.redelivered, std::move(content.message));
  deliveries_.pop_front();
  if (deliveries_.empty() && !consumer_cancelled_) readable_.reset();
  return delivery;
}

void Session::settle(Method method, std::uint64_t tag, bool requeue) {
  const std::lock_guard lock(output_->mutex);
  write_settlement(method, tag, requeue);
}

void Session::write_settlement(Method method, std::uint64_t tag, bool requeue) {
  if (open_) output_->send(channel_, basic_settle(method, tag, requeue));
}

void Session::close() {
  const std::lock_guard lock(output_->mutex);
  close_with(Error::unavailable("the channel is closed"));
}

void Session::close_with(const Error& error) {
  if (open_) output_->send(channel_, channel_close());
  end(error);
}

void Session::end(const Error& error) {
  if (!open_) return;
  error_ = error;
  open_ = false;
  for (Reply* reply : std::exchange(replies_, {})) {
    if (reply == nullptr) continue;
    reply->arguments = fail(error);
    reply->done.set();
  }
  output_->unconfirmed -= published_.size();
  const bool is_ambiguous =
      refuses_one_message(error) && std::ranges::count(published_, false, &Published::answered) > 1;
  const Error outcome = is_ambiguous ? shared_refusal(error, true) : error;
  for (const Published& published : std::exchange(published_, {})) {
    if (published.waiter == nullptr) continue;
    published.waiter->outcome = fail(outcome);
    published.waiter->done.set();
  }
  deliveries_.clear();
  readable_.set();
  output_->room_changed.set();
}

Result<> Session::on_frame(const Frame& frame) {
  if (frame.type != FrameType::kMethod) return open_ ? on_content_frame(frame) : Result<>();
  Reader in(frame.payload);
  const Method method{in.integer<std::uint32_t>()};
  if (method == Method::kChannelClose) {
    output_->send(channel_, channel_close_ok());
    end(close_reason(in));
  }
  if (!open_) {
    released_ = method == Method::kChannelClose || method == Method::kChannelCloseOk;
    return {};
  }
  if (incoming_) return fail(protocol_error("a method in the middle of a message"));
  Result<> handled = on_method(method, in);
  if (!in.ok()) return fail(protocol_error("a truncated method"));
  return handled;
}

Result<> Session::on_method(Method method, Reader& in) {
  switch (method) {
    case Method::kBasicAck:
    case Method::kBasicNack:
      on_confirm(in, method == Method::kBasicAck);
      return {};
    case Method::kBasicDeliver:
    case Method::kBasicGetOk:
    case Method::kBasicReturn:
      begin_content(method, in);
      return {};
    case Method::kBasicCancel:
      close_with(Error::unavailable("the broker cancelled the consumer because its queue is deleted or unavailable"));
      return {};
    case Method::kBasicCancelOk:
      consumer_cancelled_ = true;
      readable_.set();
      [[fallthrough]];
    default:
      return on_reply(in.rest());
  }
}

Result<> Session::on_reply(std::string_view arguments) {
  if (replies_.empty()) return fail(protocol_error("a reply without a request"));
  Reply* reply = replies_.front();
  replies_.pop_front();
  if (reply != nullptr) {
    reply->arguments = std::string(arguments);
    reply->content = std::exchange(incoming_, std::nullopt);
    reply->done.set();
  } else if (incoming_) {
    write_settlement(Method::kBasicReject, incoming_->tag, true);
  }
  return {};
}

void Session::on_confirm(Reader& in, bool accepted) {
  const auto sequence = in.integer<std::uint64_t>();
  const bool multiple = (in.integer<std::uint8_t>() & 1) != 0;
  if (!in.ok() || sequence < first_sequence_ || sequence - first_sequence_ >= published_.size()) return;
  const std::size_t last = sequence - first_sequence_;
  for (std::size_t i = multiple ? 0 : last; i <= last; ++i) {
    Confirm* waiter = std::exchange(published_[i], {.answered = true}).waiter;
    if (waiter == nullptr) continue;
    if (!accepted) {
      waiter->outcome =
          fail(Error::resource_exhausted("the broker refused the message: a queue is full or has failed"));
    }
    waiter->done.set();
  }
  if (!output_->has_room()) output_->room_changed.set();
  for (; !published_.empty() && published_.front().answered; published_.pop_front()) {
    ++first_sequence_;
    --output_->unconfirmed;
  }
}

void Session::begin_content(Method method, Reader& in) {
  Content& content = incoming_.emplace(method);
  if (method == Method::kBasicReturn) {
    in.integer<std::uint16_t>();  // reply code
    in.short_string();            // reply text
  } else {
    if (method == Method::kBasicDeliver) in.short_string();  // consumer tag
    content.tag = in.integer<std::uint64_t>();
    content.redelivered = in.integer<std::uint8_t>() != 0;
  }
  content.message.exchange = in.short_string();
  content.message.routing_key = in.short_string();
}

Result<> Session::on_content_frame(const Frame& frame) {
  if (!incoming_ || frame.type != (incoming_->body_bytes ? FrameType::kBody : FrameType::kHeader)) {
    return fail(protocol_error("a content frame out of order"));
  }
  Message& message = incoming_->message;
  if (frame.type == FrameType::kHeader) {
    Result<std::size_t> size = parse_content_header(frame.payload, message);
    if (!size) return fail(std::move(size));
    incoming_->body_bytes = *size;
  } else {
    message.body += frame.payload;
  }
  if (message.body.size() < *incoming_->body_bytes) return {};
  if (message.body.size() > *incoming_->body_bytes) return fail(protocol_error("a body longer than announced"));

  const Defer reset([this] { incoming_.reset(); });
  if (incoming_->method == Method::kBasicGetOk) return on_reply({});
  if (incoming_->method == Method::kBasicReturn) {
    on_return(message);
    return {};
  }
  if (deliveries_.size() == kMaxBufferedDeliveries)
    return fail(protocol_error("more messages than the prefetch count"));
  if (deliveries_.empty()) readable_.set();
  deliveries_.push_back(*std::move(incoming_));
  return {};
}

// basic.return precedes the confirm but has no sequence number, so the message is recognised by its content. The broker
// may have changed its headers; then all candidates fail, because none may be reported as stored by mistake.
void Session::on_return(const Message& returned) {
  std::vector<Confirm*> candidates;
  for (const Published& published : published_) {
    Confirm* waiter = published.waiter;
    if (waiter == nullptr || !waiter->mandatory || !waiter->outcome) continue;
    if (waiter->message->routing_key != returned.routing_key || waiter->message->body != returned.body) continue;
    if (*waiter->message == returned) {
      candidates = {waiter};
      break;
    }
    candidates.push_back(waiter);
  }
  for (Confirm* waiter : candidates) {
    waiter->outcome = fail(Error::not_found(R"(no queue is bound to exchange "{}" with routing key "{}")",
                                            returned.exchange, returned.routing_key));
  }
}

}  // namespace skerry::amqp::internal
