// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/protocol/frames.h"

#include <algorithm>
#include <charconv>
#include <utility>

namespace skerry::amqp::internal {
namespace {

constexpr std::uint8_t kFrameEnd = 0xce;
constexpr std::uint32_t kBasicClassAndWeight = 60 << 16;
constexpr std::uint8_t kPersistentMode = 2;
// Each property has a flag that says whether it is present, from the highest bit down.
constexpr unsigned kFirstPropertyFlag = 0x8000;

template <class F>
void write_frame(Writer& out, FrameType type, std::uint16_t channel, F payload) {
  out.integer(std::to_underlying(type));
  out.integer(channel);
  out.sized(payload);
  out.integer(kFrameEnd);
}

void write_properties(Writer& out, const Message& message) {
  const std::size_t flags_position = out.position();
  out.integer<std::uint16_t>(0);
  unsigned flags = 0;
  unsigned next_flag = kFirstPropertyFlag;
  const auto present = [&](bool is_set) {
    if (is_set) flags |= next_flag;
    next_flag >>= 1;
    return is_set;
  };
  const auto text = [&](const std::string& value) {
    if (present(!value.empty())) out.short_string(value);
  };
  text(message.content_type);
  text(message.content_encoding);
  if (present(!message.headers.empty())) out.table(message.headers);
  if (present(message.persistent)) out.integer(kPersistentMode);
  if (present(message.priority != 0)) out.integer(message.priority);
  text(message.correlation_id);
  text(message.reply_to);
  if (present(message.expiration.has_value())) {
    out.short_string(std::to_string(std::max<std::int64_t>(message.expiration->count(), 0)));
  }
  text(message.message_id);
  if (present(message.timestamp.has_value())) out.integer(message.timestamp->time_since_epoch().count());
  text(message.type);
  text(message.user_id);
  text(message.app_id);
  out.overwrite(flags_position, static_cast<std::uint16_t>(flags));
}

void read_properties(Reader& in, Message& message) {
  unsigned flags = in.integer<std::uint16_t>();
  const auto present = [&] { return (std::exchange(flags, flags << 1) & kFirstPropertyFlag) != 0; };
  if (present()) message.content_type = in.short_string();
  if (present()) message.content_encoding = in.short_string();
  if (present()) message.headers = in.table();
  message.persistent = present() && in.integer<std::uint8_t>() == kPersistentMode;
  if (present()) message.priority = in.integer<std::uint8_t>();
  if (present()) message.correlation_id = in.short_string();
  if (present()) message.reply_to = in.short_string();
  if (present()) {
    const std::string_view text = in.short_string();
    std::int64_t count = 0;
    if (std::from_chars(text.begin(), text.end(), count).ec == std::errc()) message.expiration.emplace(count);
  }
  if (present()) message.message_id = in.short_string();
  if (present()) message.timestamp.emplace(std::chrono::seconds(in.integer<std::int64_t>()));
  if (present()) message.type = in.short_string();
  if (present()) message.user_id = in.short_string();
  if (present()) message.app_id = in.short_string();
}

}  // namespace

Result<std::optional<Frame>> take_frame(std::string_view& bytes) {
  if (bytes.size() < kFrameOverheadBytes) return std::nullopt;
  Reader in(bytes);
  const FrameType type{in.integer<std::uint8_t>()};
  const auto channel = in.integer<std::uint16_t>();
  const auto size = in.integer<std::uint32_t>();
  if (type != FrameType::kHeartbeat && (type < FrameType::kMethod || type > FrameType::kBody)) {
    return fail(protocol_error("an unknown frame type; check the port, and whether it needs amqps://"));
  }
  if (size > kMaxReceivedFrameBytes) return fail(protocol_error("an oversized frame"));
  if (in.rest().size() <= size) return std::nullopt;
  if (static_cast<std::uint8_t>(in.rest()[size]) != kFrameEnd) return fail(protocol_error("an unterminated frame"));
  bytes.remove_prefix(size + kFrameOverheadBytes);
  return Frame{type, channel, in.rest().substr(0, size)};
}

void append_frame(std::string& out, const Frame& frame) {
  Writer writer(out);
  write_frame(writer, frame.type, frame.channel, [&] { out += frame.payload; });
}

Result<> append_publish(std::string& out, std::uint16_t channel, const Message& message, bool mandatory,
                        std::size_t max_frame_bytes) {
  const std::size_t start = out.size();
  Writer writer(out);
  write_frame(writer, FrameType::kMethod, channel, [&] {
    writer.integer(std::to_underlying(Method::kBasicPublish));
    writer.integer<std::uint16_t>(0);
    writer.short_string(message.exchange);
    writer.short_string(message.routing_key);
    writer.integer<std::uint8_t>(mandatory);
  });
  const std::size_t header_start = out.size();
  write_frame(writer, FrameType::kHeader, channel, [&] {
    writer.integer(kBasicClassAndWeight);
    writer.integer<std::uint64_t>(message.body.size());
    write_properties(writer, message);
  });
  if (!writer.ok() || out.size() - header_start > max_frame_bytes) {
    out.resize(start);
    return fail(oversized_fields_error(max_frame_bytes));
  }
  const std::size_t step = max_frame_bytes - kFrameOverheadBytes;
  for (std::size_t offset = 0; offset < message.body.size(); offset += step) {
    append_frame(out, {FrameType::kBody, channel, std::string_view(message.body).substr(offset, step)});
  }
  return {};
}

Result<std::size_t> parse_content_header(std::string_view payload, Message& message) {
  Reader in(payload);
  in.integer<std::uint32_t>();
  const auto body_bytes = in.integer<std::uint64_t>();
  read_properties(in, message);
  if (!in.ok() || body_bytes > kMaxReceivedBodyBytes) return fail(protocol_error("a malformed content header"));
  return body_bytes;
}

Error protocol_error(std::string_view what) { return Error::unavailable("AMQP protocol error: received {}", what); }

Error oversized_fields_error(std::size_t max_frame_bytes) {
  return Error::invalid_argument("AMQP limits names, routing keys and properties to {} bytes, and tables to {} bytes",
                                 kMaxShortStringBytes, max_frame_bytes);
}

}  // namespace skerry::amqp::internal
