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
    /// Where the ends agreed on compression.
    std::optional<DeflateTerms> deflate = std::nullopt;
    /// The subprotocol; may be empty.
    std::string protocol = {};
  };
  /// `connection` must stay until on_closed.
  WebSocketSession(Connection& connection, Setup setup);

  // The side of the tasks.

  Task<std::optional<WebSocketMessage>> receive();
  Task<> send(WebSocketOpcode opcode, std::string data);
  /// Says that nothing more is sent, and drops what comes; the end is there when the peer agrees, or with
  /// `close_timeout`.
  void begin_close(WebSocketClose close);
  /// Why it ended; null while it has not.
  const WebSocketClose* closed() const { return closed_ ? &*closed_ : nullptr; }
  /// Set with `closed`, and when the connection is lost, though there may be messages left to receive.
  Event& ended() { return ended_; }
  const std::string& protocol() const { return setup_.protocol; }

  // The connection's side.

  void on_bytes(std::string_view bytes) override;
  bool on_peer_closed() override { return true; }
  bool wants_bytes() const override { return !paused_; }
  void on_written() override;
  std::size_t buffered_bytes() const override;
  void on_deadline(TimePoint now) override;
  void drain() override;
  void on_closed() override;

 private:
  /// Gives how much of it is done with.
  std::size_t read(std::string_view input);
  void read_held();
  void take(WebSocketReader::Event event);
  void answer_ping(std::string payload);
  void write(const WebSocketFrame& frame);
  void write_close(const WebSocketClose& close);
  /// The peer has agreed, or is not asked any more.
  void finish(WebSocketClose close);
  void end(WebSocketClose close);

  /// Null when it is over.
  Connection* connection_;
  const Setup setup_;
  WebSocketReader reader_;
  std::optional<MessageDeflater> deflater_;
  /// Input from `held_from_` on that could not be read yet.
  std::string held_;
  std::size_t held_from_ = 0;
  /// A message waits to be received, and the next one is before it.
  bool paused_ = false;
  std::optional<WebSocketMessage> message_;
  Signal arrived_;
  /// There may be room to write again.
  Event room_;
  /// The payload of the last ping that could not be answered for want of room.
  std::optional<std::string> unanswered_ping_;
  bool heard_ = false;
  bool asked_ = false;
  bool close_sent_ = false;
  /// What has ended the connection; counted when it is over.
  std::string_view bitten_limit_;
  std::optional<WebSocketClose> closed_;
  Event ended_;
};

}  // namespace skerry::http::internal
