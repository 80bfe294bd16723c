// SPDX-License-Identifier: Apache-2.0
//
// The WebSocket frame format (RFC 6455 section 5) and pure functions that write it. WebSocketReader parses it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace skerry::http::internal {

enum class WebSocketOpcode : std::uint8_t {
  kContinuation = 0,
  kText = 1,
  kBinary = 2,
  kClose = 8,
  kPing = 9,
  kPong = 10
};

/// In the first byte of a frame, beside the opcode.
inline constexpr unsigned kLastBit = 0x80;
inline constexpr unsigned kCompressedBit = 0x40;
/// In the second byte, next to the length.
inline constexpr unsigned kMaskBit = 0x80;

/// Close, ping and pong: at most kMaxControlBytes, never fragmented, but allowed between fragments.
constexpr bool is_control(WebSocketOpcode opcode) { return opcode >= WebSocketOpcode::kClose; }
inline constexpr std::size_t kMaxControlBytes = 125;

/// Masks client payloads so that a web page cannot make them look like another protocol.
using MaskingKey = std::array<char, 4>;

/// Masks or unmasks bytes, the first of which is at `position` in its frame. A word at a time.
void apply_mask(std::span<char> bytes, const MaskingKey& key, std::size_t position = 0);

/// Returns an unpredictable key.
MaskingKey random_masking_key();

struct WebSocketFrame {
  WebSocketOpcode opcode = WebSocketOpcode::kText;
  std::string_view payload = {};
  bool is_compressed = false;
  bool is_last = true;
};

/// Appends the frame, masked if `key` is set (client side).
void write_frame(std::string& output, const WebSocketFrame& frame, const std::optional<MaskingKey>& key);

/// Whether an endpoint may send this close code (RFC 6455 section 7.4, plus later registrations).
constexpr bool is_close_code(std::uint16_t code) {
  return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) || (code >= 3000 && code <= 4999);
}

/// Whether the bytes are UTF-8 (RFC 3629): the shortest form of each character, no surrogates, nothing past U+10FFFF.
bool is_utf8(std::string_view text);

}  // namespace skerry::http::internal
