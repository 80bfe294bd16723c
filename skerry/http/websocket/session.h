// SPDX-License-Identifier: Apache-2.0
//
// WebSocketSession connects one end of a WebSocket to the tasks that use it. It handles pings, keepalive and the
// closing handshake independently of those tasks.
//
// Invariants:
//  1. At most one message waits to be received. Later input stays unparsed, and eventually in the socket. Control
//     frames that precede the next message are still processed.
//  2. `closed` is set once, after all earlier messages: only the waiting message can still be received.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/async/sync.h"
#include "skerry/http/transport/connection.h"
#include "skerry/http/transport/signal.h"
#include "skerry/http/websocket/reader.h"

namespace skerry::http::internal {

class WebSocketSession final : public ConnectionProtocol {
 public:
  struct Setup {
    bool is_server = true;
    WebSocketLimits limits = {};
    /// Set if compression was negotiated.
    std::optional<DeflateTerms> deflate = std::nullopt;
    /// The subprotocol; may be empty.
    std::string protocol = {};
  };
  /// `connection` must stay valid until on_closed.
  WebSocketSession(Connection& connection, Setup setup);

  // Called by tasks.

  Task<std::optional<WebSocketMessage>> receive();
  Task<> send(WebSocketOpcode opcode, std::string data);
  /// Sends a close frame and drops further messages. The session ends when the peer replies, or after
  /// `close_timeout`.
  void begin_close(const WebSocketClose& close);
  /// The close reason; null while open.
  const WebSocketClose* closed() const { return closed_ ? &*closed_ : nullptr; }
  /// Set with `closed`, and when the connection is lost, though there may be messages left to receive.
  Event& ended() { return ended_; }
  const std::string& protocol() const { return setup_.protocol; }

  // Called by the connection.

  void on_bytes(std::string_view bytes) override;
  bool on_peer_closed() override { return true; }
  bool wants_bytes() const override { return !paused_; }
  void on_written() override;
  std::size_t buffered_bytes() const override;
  void on_deadline(TimePoint now) override;
  void drain() override;
  void on_closed() override;

 private:
  /// Returns the number of bytes consumed.
  std::size_t read(std::string_view input);
  void read_held();
  void take(WebSocketReader::Event event);
  void answer_ping(std::string payload);
  void write(const WebSocketFrame& frame);
  void write_close(const WebSocketClose& close);
  /// The peer has acknowledged the close, or is no longer waited for.
  void finish(WebSocketClose close);
  void end(WebSocketClose close);

  /// Null once the connection is closed.
  Connection* connection_;
  const Setup setup_;
  WebSocketReader reader_;
  std::optional<MessageDeflater> deflater_;
  /// Input from `held_from_` on that could not be read yet.
  std::string held_;
  std::size_t held_from_ = 0;
  /// Reading is paused at the next message until the waiting one is received.
  bool paused_ = false;
  std::optional<WebSocketMessage> message_;
  Signal arrived_;
  /// There may be room to write again.
  Event room_;
  /// The payload of the last ping left unanswered because the write buffer was full.
  std::optional<std::string> unanswered_ping_;
  bool heard_ = false;
  bool asked_ = false;
  bool close_sent_ = false;
  /// The limit that terminated the connection; counted on close.
  std::string_view bitten_limit_;
  std::optional<WebSocketClose> closed_;
  Event ended_;
};

}  // namespace skerry::http::internal
