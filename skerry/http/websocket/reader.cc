// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket/reader.h"

#include <algorithm>

namespace skerry::http::internal {
namespace {

constexpr unsigned kReservedBits = 0x30;

std::unexpected<WebSocketClose> refuse(std::uint16_t code, std::string reason) {
  return std::unexpected(WebSocketClose{code, std::move(reason)});
}
WebSocketClose broken_rule(std::string reason) { return {websocket_close::kProtocolError, std::move(reason)}; }

unsigned byte_at(std::string_view bytes, std::size_t index) { return static_cast<unsigned char>(bytes[index]); }

std::uint64_t big_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) value = value << 8 | byte_at(bytes, i);
  return value;
}

WebSocketOpcode opcode_of(unsigned first) { return static_cast<WebSocketOpcode>(first & 0x0f); }

bool is_known(WebSocketOpcode opcode) {
  return opcode <= WebSocketOpcode::kBinary || (opcode >= WebSocketOpcode::kClose && opcode <= WebSocketOpcode::kPong);
}

}  // namespace

WebSocketReader::WebSocketReader(Rules rules) : rules_(rules) {
  if (rules_.may_compress) inflater_.emplace(rules_.peer_keeps_context);
}

bool WebSocketReader::is_at_message(std::string_view input) const {
  return !in_frame_ && !input.empty() && !is_control(opcode_of(byte_at(input, 0)));
}

std::expected<WebSocketReader::Step, WebSocketClose> WebSocketReader::next(std::string_view input) {
  std::size_t consumed = 0;
  if (!in_frame_) {
    const std::expected<std::size_t, WebSocketClose> head = read_head(input);
    if (!head) return std::unexpected(head.error());
    if (*head == 0) return Step{};
    consumed = *head;
    in_frame_ = true;
    received_ = 0;
  }
  const std::string_view piece = input.substr(consumed, static_cast<std::size_t>(size_ - received_));
  take_payload(piece);
  consumed += piece.size();
  if (received_ < size_) return Step{Event::kNeedMore, consumed};
  in_frame_ = false;
  const std::expected<Event, WebSocketClose> event = finish_frame();
  if (!event) return std::unexpected(event.error());
  return Step{*event, consumed};
}

WebSocketReader::Failure WebSocketReader::check_first_bytes(unsigned first, unsigned second) const {
  const WebSocketOpcode opcode = opcode_of(first);
  if (!is_known(opcode)) return broken_rule("unknown opcode");
  if ((first & kReservedBits) != 0) return broken_rule("reserved bits are set");
  if (((second & kMaskBit) != 0) != rules_.from_client) {
    return broken_rule(rules_.from_client ? "a client's frame is not masked" : "a server's frame is masked");
  }
  const bool compressed = (first & kCompressedBit) != 0;
  if (is_control(opcode)) {
    if (compressed) return broken_rule("a control frame is compressed");
    if ((first & kLastBit) == 0) return broken_rule("a control frame is fragmented");
    if ((second & ~kMaskBit) > kMaxControlBytes) return broken_rule("a control frame is too large");
    return std::nullopt;
  }
  if (compressed && (!rules_.may_compress || opcode == WebSocketOpcode::kContinuation)) {
    return broken_rule("unexpected compressed frame");
  }
  if (in_message_ != (opcode == WebSocketOpcode::kContinuation)) {
    return broken_rule(in_message_ ? "expected a continuation frame" : "unexpected continuation frame");
  }
  return std::nullopt;
}

std::expected<std::size_t, WebSocketClose> WebSocketReader::read_head(std::string_view input) {
  if (input.size() < 2) return 0;
  const unsigned first = byte_at(input, 0);
  const unsigned second = byte_at(input, 1);
  if (Failure failure = check_first_bytes(first, second)) return std::unexpected(*std::move(failure));
  const unsigned short_size = second & ~kMaskBit;
  const std::size_t size_bytes = short_size == 126 ? 2 : short_size == 127 ? 8 : 0;
  const std::size_t key_bytes = rules_.from_client ? key_.size() : 0;
  const std::size_t head_bytes = 2 + size_bytes + key_bytes;
  if (input.size() < head_bytes) return 0;
  size_ = size_bytes == 0 ? short_size : big_endian(input.substr(2, size_bytes));
  if ((size_bytes == 2 && size_ <= kMaxControlBytes) || (size_bytes == 8 && size_ <= 0xffff) || size_ >> 63 != 0) {
    return std::unexpected(broken_rule("invalid payload length encoding"));
  }
  std::copy_n(input.data() + head_bytes - key_bytes, key_bytes, key_.data());
  opcode_ = opcode_of(first);
  is_last_ = (first & kLastBit) != 0;
  if (is_control(opcode_)) {
    control_.clear();
    return head_bytes;
  }
  if (size_ > rules_.max_message_bytes - message_.data.size()) {
    return refuse(websocket_close::kTooLarge, "the message is too large");
  }
  if (!in_message_) {
    in_message_ = true;
    is_compressed_ = (first & kCompressedBit) != 0;
    message_.is_text = opcode_ == WebSocketOpcode::kText;
  }
  return head_bytes;
}

void WebSocketReader::take_payload(std::string_view piece) {
  std::string& to = is_control(opcode_) ? control_ : message_.data;
  const std::size_t begin = to.size();
  to.append(piece);
  if (rules_.from_client) apply_mask(std::span(to).subspan(begin), key_, static_cast<std::size_t>(received_));
  received_ += piece.size();
}

std::expected<WebSocketReader::Event, WebSocketClose> WebSocketReader::finish_frame() {
  switch (opcode_) {
    case WebSocketOpcode::kPing:
      return Event::kPing;
    case WebSocketOpcode::kPong:
      return Event::kPong;
    case WebSocketOpcode::kClose:
      return read_close();
    default:
      return is_last_ ? finish_message() : Event::kPart;
  }
}

std::expected<WebSocketReader::Event, WebSocketClose> WebSocketReader::finish_message() {
  in_message_ = false;
  if (is_compressed_) {
    const std::string payload = std::exchange(message_.data, {});
    const auto outcome = inflater_->inflate(payload, message_.data, rules_.max_message_bytes);
    if (outcome == MessageInflater::Outcome::kTooLarge) {
      return refuse(websocket_close::kTooLarge, "the message is too large");
    }
    if (outcome == MessageInflater::Outcome::kMalformed) {
      return refuse(websocket_close::kInvalidData, "the compressed message is malformed");
    }
  }
  if (message_.is_text && !is_utf8(message_.data)) {
    return refuse(websocket_close::kInvalidData, "the text is not valid UTF-8");
  }
  return Event::kMessage;
}

std::expected<WebSocketReader::Event, WebSocketClose> WebSocketReader::read_close() {
  if (control_.empty()) {
    peer_close_ = {websocket_close::kNoCode, {}};
    return Event::kClose;
  }
  const auto code = static_cast<std::uint16_t>(big_endian(std::string_view(control_).substr(0, 2)));
  if (control_.size() == 1 || !is_close_code(code)) return std::unexpected(broken_rule("invalid close code"));
  peer_close_ = {code, control_.substr(2)};
  if (!is_utf8(peer_close_.reason)) return refuse(websocket_close::kInvalidData, "the close reason is not valid UTF-8");
  return Event::kClose;
}

}  // namespace skerry::http::internal
