// SPDX-License-Identifier: Apache-2.0
//
// Builds raw frames and records what a WebSocketReader parses from them, for tests and fuzzers.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "skerry/http/websocket/reader.h"

namespace skerry::http::testing {

using internal::WebSocketOpcode;
using internal::WebSocketReader;

inline constexpr internal::MaskingKey kTestKey{'k', 'e', 'y', '!'};

/// A frame as a client sends it.
inline std::string client_frame(const internal::WebSocketFrame& frame) {
  std::string bytes;
  write_frame(bytes, frame, kTestKey);
  return bytes;
}
inline std::string server_frame(const internal::WebSocketFrame& frame) {
  std::string bytes;
  write_frame(bytes, frame, std::nullopt);
  return bytes;
}

inline std::string describe(WebSocketReader& reader, WebSocketReader::Event event) {
  switch (event) {
    case WebSocketReader::Event::kMessage: {
      const WebSocketMessage message = reader.take_message();
      return (message.is_text ? "\"" + message.data + "\"" : "<" + message.data + ">");
    }
    case WebSocketReader::Event::kPing:
      return "ping(" + reader.control() + ")";
    case WebSocketReader::Event::kPong:
      return "pong(" + reader.control() + ")";
    case WebSocketReader::Event::kClose:
      return "close(" + std::to_string(reader.peer_close().code) + reader.peer_close().reason + ")";
    default:
      return "";
  }
}

/// Returns a transcript of reading the input in `piece`-byte pieces: text in quotes, binary messages in angle brackets,
/// "!CODE" for a rejection, "?" for an incomplete final frame.
inline std::string transcript(WebSocketReader& reader, std::string_view input, std::size_t piece) {
  std::string text;
  std::size_t start = 0;
  std::size_t arrived = std::min(piece, input.size());
  while (true) {
    // An exact-size copy, so that a sanitizer detects reads past the end.
    const std::string buffer(input.substr(start, arrived - start));
    const auto step = reader.next(buffer);
    if (!step) return text + "!" + std::to_string(step.error().code);
    start += step->consumed;
    text += describe(reader, step->event);
    if (step->event == WebSocketReader::Event::kClose) return text;
    if (step->event != WebSocketReader::Event::kNeedMore) continue;
    if (arrived == input.size()) return text + (start < input.size() ? "?" : "");
    arrived = std::min(arrived + piece, input.size());
  }
}

}  // namespace skerry::http::testing
