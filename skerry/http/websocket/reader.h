// SPDX-License-Identifier: Apache-2.0
//
// WebSocketReader parses received bytes into messages, without I/O. It is strict: any violation of RFC 6455 closes the
// connection with the matching close code.
//
//   while (!bytes.empty()) {
//     auto step = reader.next(bytes);                        // an error is why the connection has to end
//     bytes.remove_prefix(step->consumed);
//     if (step->event == WebSocketReader::Event::kMessage) use(reader.take_message());
//     if (step->event == WebSocketReader::Event::kNeedMore) break;
//   }
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/http/websocket/deflate.h"
#include "skerry/http/websocket/frame.h"

namespace skerry::http::internal {

class WebSocketReader {
 public:
  enum class Event : std::uint8_t {
    kNeedMore,  ///< Any unconsumed input is an incomplete frame header.
    kPart,      ///< A message fragment is complete; call again.
    kMessage,   ///< A message is available from `take_message`.
    kPing,      ///< `control` holds the payload for the pong.
    kPong,
    kClose,  ///< `peer_close` holds the reason. Nothing may follow.
  };
  struct Step {
    Event event = Event::kNeedMore;
    std::size_t consumed = 0;
  };

  struct Rules {
    /// A client masks what it sends, a server does not.
    bool from_client = true;
    std::size_t max_message_bytes = std::size_t{1} << 20;
    /// Whether messages may be compressed, and whether the peer uses context takeover.
    bool may_compress = false;
    bool peer_keeps_context = false;
  };
  explicit WebSocketReader(Rules rules);

  /// Reads until something is complete. Never reads past an error.
  std::expected<Step, WebSocketClose> next(std::string_view input);
  /// Whether `input` starts with message data rather than a control frame.
  bool is_at_message(std::string_view input) const;

  WebSocketMessage take_message() { return std::exchange(message_, {}); }
  /// The buffered bytes of the message not yet taken.
  std::size_t buffered_bytes() const { return message_.data.size(); }
  const std::string& control() const { return control_; }
  const WebSocketClose& peer_close() const { return peer_close_; }

 private:
  using Failure = std::optional<WebSocketClose>;

  /// Returns the frame header's size, or 0 if it is incomplete.
  std::expected<std::size_t, WebSocketClose> read_head(std::string_view input);
  Failure check_first_bytes(unsigned first, unsigned second) const;
  void take_payload(std::string_view piece);
  std::expected<Event, WebSocketClose> finish_frame();
  std::expected<Event, WebSocketClose> finish_message();
  std::expected<Event, WebSocketClose> read_close();

  const Rules rules_;
  std::optional<MessageInflater> inflater_;
  WebSocketMessage message_;
  std::string control_;
  WebSocketClose peer_close_;

  /// State of the current frame.
  bool in_frame_ = false;
  WebSocketOpcode opcode_ = WebSocketOpcode::kText;
  bool is_last_ = true;
  MaskingKey key_{};
  std::uint64_t size_ = 0;
  std::uint64_t received_ = 0;

  /// State of the message being reassembled.
  bool in_message_ = false;
  bool is_compressed_ = false;
};

}  // namespace skerry::http::internal
