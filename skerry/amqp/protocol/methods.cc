// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/protocol/methods.h"

#include <initializer_list>
#include <utility>

namespace skerry::amqp::internal {
namespace {

constexpr std::uint16_t kReserved = 0;
constexpr std::uint8_t kNoFlags = 0;
constexpr std::uint32_t kNoMethod = 0;
constexpr std::string_view kConsumerTag = "skerry";

enum ReplyCode : std::uint16_t {
  kReplySuccess = 200,
  kAccessRefused = 403,
  kNoSuchEntity = 404,
  kResourceLocked = 405,
  kPreconditionFailed = 406,
  kCommandInvalid = 503,
  kNotAllowed = 530,
  kNotImplemented = 540,
};

struct LongString {
  std::string_view text;
};

void write_argument(Writer& out, std::integral auto number) { out.integer(number); }
void write_argument(Writer& out, std::string_view text) { out.short_string(text); }
void write_argument(Writer& out, LongString string) { out.long_string(string.text); }
void write_argument(Writer& out, const Table& table) { out.table(table); }

Request make_request(Method method, const auto&... arguments) {
  Request request;
  Writer out(request.payload);
  out.integer(std::to_underlying(method));
  (write_argument(out, arguments), ...);
  request.valid = out.ok();
  return request;
}

std::uint8_t pack_flags(std::initializer_list<bool> flags) {
  unsigned bits = 0;
  for (unsigned position = 0; const bool flag : flags) bits |= unsigned{flag} << position++;
  return static_cast<std::uint8_t>(bits);
}

// RabbitMQ uses some reply codes for both permanent and passing conditions; only the text tells them apart.
Code code_of_reply(std::uint16_t reply_code, std::string_view text) {
  switch (reply_code) {
    case kAccessRefused:
      return text.contains("Login was refused") ? Code::kUnauthenticated : Code::kPermissionDenied;
    case kNoSuchEntity:
      return text.starts_with("NOT_FOUND - no ") ? Code::kNotFound : Code::kUnavailable;
    case kResourceLocked:
      return Code::kAborted;
    case kPreconditionFailed:
      return Code::kFailedPrecondition;
    case kCommandInvalid:
      return Code::kInvalidArgument;
    case kNotAllowed:
      return text.contains("connection limit") || text.contains("number of channels") ? Code::kResourceExhausted
                                                                                      : Code::kPermissionDenied;
    case kNotImplemented:
      return Code::kUnimplemented;
    default:
      return Code::kUnavailable;
  }
}

}  // namespace

Request connection_start_ok(const std::string& client_name, std::string_view mechanism, std::string_view response) {
  const Table capabilities{{"authentication_failure_close", true},
                           {"basic.nack", true},
                           {"connection.blocked", true},
                           {"consumer_cancel_notify", true},
                           {"publisher_confirms", true}};
  const Table properties{{"product", "Skerry"}, {"connection_name", client_name}, {"capabilities", capabilities}};
  return make_request(Method::kConnectionStartOk, properties, mechanism, LongString{response}, "en_US");
}

Request connection_tune_ok(const Tuning& tuning) {
  return make_request(Method::kConnectionTuneOk, tuning.max_channel, tuning.max_frame_bytes, tuning.heartbeat_seconds);
}

Request connection_open(std::string_view virtual_host) {
  return make_request(Method::kConnectionOpen, virtual_host, "", kNoFlags);
}

Request connection_close() {
  return make_request(Method::kConnectionClose, std::to_underlying(kReplySuccess), "", kNoMethod);
}

Request connection_close_ok() { return make_request(Method::kConnectionCloseOk); }
Request channel_open() { return make_request(Method::kChannelOpen, ""); }
Request channel_close() {
  return make_request(Method::kChannelClose, std::to_underlying(kReplySuccess), "", kNoMethod);
}
Request channel_close_ok() { return make_request(Method::kChannelCloseOk); }
Request confirm_select() { return make_request(Method::kConfirmSelect, kNoFlags); }

Request exchange_declare(const ExchangeSpec& spec) {
  return make_request(Method::kExchangeDeclare, kReserved, spec.name, spec.type,
                      pack_flags({/*passive*/ false, spec.durable}), spec.arguments);
}

Request exchange_delete(std::string_view name) {
  return make_request(Method::kExchangeDelete, kReserved, name, kNoFlags);
}

Request queue_declare(const QueueSpec& spec) {
  Table arguments = spec.arguments;
  if (spec.quorum) arguments.push_back({"x-queue-type", "quorum"});
  if (spec.max_priority > 0) arguments.push_back({"x-max-priority", std::int64_t{spec.max_priority}});
  if (spec.message_ttl) arguments.push_back({"x-message-ttl", spec.message_ttl->count()});
  if (spec.dead_letter_exchange) arguments.push_back({"x-dead-letter-exchange", *spec.dead_letter_exchange});
  if (spec.dead_letter_routing_key) arguments.push_back({"x-dead-letter-routing-key", *spec.dead_letter_routing_key});
  return make_request(Method::kQueueDeclare, kReserved, spec.name,
                      pack_flags({/*passive*/ false, spec.durable, spec.exclusive, spec.auto_delete}), arguments);
}

Request queue_inspect(std::string_view name) {
  return make_request(Method::kQueueDeclare, kReserved, name, pack_flags({/*passive*/ true}), Table());
}

Request queue_bind(const Binding& binding) {
  return make_request(Method::kQueueBind, kReserved, binding.queue, binding.exchange, binding.routing_key, kNoFlags,
                      binding.arguments);
}

Request queue_unbind(const Binding& binding) {
  return make_request(Method::kQueueUnbind, kReserved, binding.queue, binding.exchange, binding.routing_key,
                      binding.arguments);
}

Request queue_purge(std::string_view name) { return make_request(Method::kQueuePurge, kReserved, name, kNoFlags); }
Request queue_delete(std::string_view name) { return make_request(Method::kQueueDelete, kReserved, name, kNoFlags); }

Request basic_qos(std::uint16_t prefetch) {
  constexpr std::uint32_t kAnySize = 0;
  return make_request(Method::kBasicQos, kAnySize, prefetch, kNoFlags);
}

Request basic_consume(std::string_view queue, const Table& arguments) {
  return make_request(Method::kBasicConsume, kReserved, queue, kConsumerTag, kNoFlags, arguments);
}

Request basic_cancel() { return make_request(Method::kBasicCancel, kConsumerTag, kNoFlags); }
Request basic_get(std::string_view queue) { return make_request(Method::kBasicGet, kReserved, queue, kNoFlags); }

Request basic_settle(Method method, std::uint64_t tag, bool requeue) {
  return make_request(method, tag, pack_flags({requeue}));
}

Error close_reason(Reader& in) {
  const auto reply_code = in.integer<std::uint16_t>();
  const std::string_view text = in.short_string();
  return Error::make(code_of_reply(reply_code, text), "the broker replied {} {}", reply_code, text)
      .with_detail("reply_code", std::to_string(reply_code));
}

bool is_deprecated_feature(const Error& error) {
  return error.detail("reply_code") == "541" && error.message().contains("is deprecated");
}

bool is_transient(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kResourceExhausted ||
         error.code() == Code::kAborted;
}

}  // namespace skerry::amqp::internal
