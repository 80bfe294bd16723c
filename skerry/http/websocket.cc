// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket.h"

#include "skerry/http/websocket/session.h"

namespace skerry::http {

using internal::WebSocketOpcode;

WebSocket::WebSocket(std::shared_ptr<internal::WebSocketSession> session) : session_(std::move(session)) {}
WebSocket::WebSocket(WebSocket&&) noexcept = default;
WebSocket& WebSocket::operator=(WebSocket&& other) noexcept {
  std::swap(session_, other.session_);
  return *this;
}
WebSocket::~WebSocket() {
  if (session_) session_->begin_close({.code = websocket_close::kGoingAway});
}

Task<std::optional<WebSocketMessage>> WebSocket::receive() { return session_->receive(); }
Task<> WebSocket::send(std::string text) { return session_->send(WebSocketOpcode::kText, std::move(text)); }
Task<> WebSocket::send_binary(std::string bytes) { return session_->send(WebSocketOpcode::kBinary, std::move(bytes)); }

Task<> WebSocket::close(std::uint16_t code, std::string reason) {
  if (code != websocket_close::kNoCode && !internal::is_close_code(code)) {
    co_await Error::invalid_argument("a WebSocket cannot be ended with the code {}", code);
  }
  session_->begin_close({code, std::move(reason)});
  co_await session_->ended().wait();
}

const WebSocketClose* WebSocket::closed() const { return session_->closed(); }
const std::string& WebSocket::protocol() const { return session_->protocol(); }

}  // namespace skerry::http
