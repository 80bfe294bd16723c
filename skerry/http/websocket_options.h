// SPDX-License-Identifier: Apache-2.0
//
// Types shared by WebSocket servers and clients: messages, close codes and limits.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

namespace skerry::http {

struct WebSocketMessage {
  std::string data;
  /// True for a text message, whose `data` is valid UTF-8; false for binary.
  bool is_text = true;

  friend bool operator==(const WebSocketMessage&, const WebSocketMessage&) = default;
};

/// WebSocket close codes (RFC 6455 section 7.4.1). Applications may use 3000 to 4999.
namespace websocket_close {
inline constexpr std::uint16_t kNormal = 1000;
inline constexpr std::uint16_t kGoingAway = 1001;
inline constexpr std::uint16_t kProtocolError = 1002;
/// Never sent: the peer's close frame had no code.
inline constexpr std::uint16_t kNoCode = 1005;
/// Never sent: the connection was lost.
inline constexpr std::uint16_t kBroken = 1006;
inline constexpr std::uint16_t kInvalidData = 1007;
inline constexpr std::uint16_t kPolicyViolation = 1008;
inline constexpr std::uint16_t kTooLarge = 1009;
inline constexpr std::uint16_t kInternalError = 1011;
}  // namespace websocket_close

/// Why a WebSocket closed.
struct WebSocketClose {
  std::uint16_t code = websocket_close::kNormal;
  /// Human-readable UTF-8, truncated to kMaxReasonBytes.
  std::string reason = {};
  static constexpr std::size_t kMaxReasonBytes = 123;

  friend bool operator==(const WebSocketClose&, const WebSocketClose&) = default;
};

/// permessage-deflate (RFC 7692), if the peer supports it. Messages below kMinCompressedBytes are not compressed.
enum class WebSocketCompression : std::uint8_t {
  kOff,
  /// Compresses each message independently and needs no memory per connection.
  kEachMessage,
  /// Keeps context between messages. Small messages compress much better, at up to 300 KB per connection.
  kAcrossMessages,
};

struct WebSocketLimits {
  /// The maximum size of a received message, whether or not it is fragmented or compressed. A larger one closes the
  /// connection with 1009. This and the worker's read buffer bound the memory that a peer can make a connection hold.
  std::size_t max_message_bytes = std::size_t{1} << 20;
  /// The output buffered before `send` has to wait.
  std::size_t write_buffer_bytes = std::size_t{64} * 1024;
  /// The peer is pinged after this much silence, and disconnected after the same time again. 0 disables keepalive.
  std::chrono::milliseconds keepalive_interval{30'000};
  /// How long the peer may take to confirm a close.
  std::chrono::milliseconds close_timeout{5'000};
  WebSocketCompression compression = WebSocketCompression::kEachMessage;
};

}  // namespace skerry::http
