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
    kNeedMore,  ///< What is not consumed belongs to a frame's head that is not complete.
    kPart,      ///< A part of a message is complete; call again.
    kMessage,   ///< `take_message` has it.
    kPing,      ///< `control` has what is to be sent back.
    kPong,
    kClose,  ///< `peer_close` says why. Nothing may follow.
  };
  struct Step {
    Event event = Event::kNeedMore;
    std::size_t consumed = 0;
  };

  struct Rules {
    /// A client masks what it sends, a server does not.
    bool from_client = true;
    std::size_t max_message_bytes = std::size_t{1} << 20;
    /// Whether messages may be compressed, and whether the peer does it with regard to those before.
    bool may_compress = false;
    bool peer_keeps_context = false;
  };
  explicit WebSocketReader(Rules rules);

  /// Reads until something is complete. Never reads past an error.
  std::expected<Step, WebSocketClose> next(std::string_view input);
  /// Whether what comes next, `input`, is a part of a message and not a control frame.
  bool is_at_message(std::string_view input) const;

  WebSocketMessage take_message() { return std::exchange(message_, {}); }
  /// What is here of a message that nobody has taken, in bytes.
  std::size_t buffered_bytes() const { return message_.data.size(); }
  const std::string& control() const { return control_; }
  const WebSocketClose& peer_close() const { return peer_close_; }

 private:
  using Failure = std::optional<WebSocketClose>;

  /// The size of the frame's head; 0 when it is not all there.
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

  /// Of the frame that is being read.
  bool in_frame_ = false;
  WebSocketOpcode opcode_ = WebSocketOpcode::kText;
  bool is_last_ = true;
  MaskingKey key_{};
  std::uint64_t size_ = 0;
  std::uint64_t received_ = 0;

  /// Of the message that is being put together.
  bool in_message_ = false;
  bool is_compressed_ = false;
};

}  // namespace skerry::http::internal
