// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket/session.h"

#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/limit.h"

namespace skerry::http::internal {
namespace {

WebSocketReader::Rules rules_of(const WebSocketSession::Setup& setup) {
  WebSocketReader::Rules rules{.from_client = setup.is_server,
                               .max_message_bytes = setup.limits.max_message_bytes,
                               .may_compress = setup.deflate.has_value()};
  if (setup.deflate) {
    rules.peer_keeps_context =
        setup.is_server ? setup.deflate->client_keeps_context : setup.deflate->server_keeps_context;
  }
  return rules;
}

}  // namespace

WebSocketSession::WebSocketSession(Connection& connection, Setup setup)
    : connection_(&connection), setup_(std::move(setup)), reader_(rules_of(setup_)) {
  if (setup_.deflate) {
    deflater_.emplace(setup_.is_server ? setup_.deflate->server_keeps_context : setup_.deflate->client_keeps_context);
  }
  const std::chrono::milliseconds interval = setup_.limits.keepalive_interval;
  connection.set_deadline(interval.count() > 0 ? steady_now() + interval : Connection::kNever);
}

Task<std::optional<WebSocketMessage>> WebSocketSession::receive() {
  while (!message_) {
    if (closed_) co_return std::nullopt;
    co_await arrived_.wait("WebSocket message");
  }
  std::optional<WebSocketMessage> message = std::exchange(message_, std::nullopt);
  read_held();
  co_return std::move(message);
}

Task<> WebSocketSession::send(WebSocketOpcode opcode, std::string data) {
  const auto over = [] { return Error::unavailable("the WebSocket is closed"); };
  if (connection_ == nullptr || close_sent_) co_await over();
  WebSocketFrame frame{.opcode = opcode, .payload = data};
  std::string deflated;
  if (deflater_ && data.size() >= kMinCompressedBytes) {
    deflater_->deflate(data, deflated);
    frame.payload = deflated;
    frame.is_compressed = true;
  }
  write(frame);
  while (connection_ != nullptr && !connection_->has_room(setup_.limits.write_buffer_bytes)) {
    room_.reset();
    co_await room_.wait();
  }
  if (connection_ == nullptr) co_await over();
}

void WebSocketSession::write(const WebSocketFrame& frame) {
  write_frame(connection_->output(), frame,
              setup_.is_server ? std::nullopt : std::optional<MaskingKey>(random_masking_key()));
  connection_->schedule_flush();
}

void WebSocketSession::write_close(const WebSocketClose& close) {
  close_sent_ = true;
  std::string payload;
  if (close.code != websocket_close::kNoCode) {
    payload = {static_cast<char>(close.code >> 8), static_cast<char>(close.code & 0xff)};
    payload.append(utf8_prefix(close.reason, WebSocketClose::kMaxReasonBytes));
  }
  write({.opcode = WebSocketOpcode::kClose, .payload = payload});
}

void WebSocketSession::begin_close(const WebSocketClose& close) {
  if (closed_ || close_sent_) return;
  close_sent_ = true;
  if (connection_ != nullptr) {
    write_close(close);
    connection_->set_deadline(steady_now() + setup_.limits.close_timeout);
  }
  // The peer's close frame follows its pending messages.
  read_held();
}

void WebSocketSession::on_bytes(std::string_view bytes) {
  heard_ = true;
  if (held_.empty()) {
    held_.assign(bytes.substr(read(bytes)));
  } else {
    held_.append(bytes);
    read_held();
  }
}

void WebSocketSession::read_held() {
  held_from_ += read(std::string_view(held_).substr(held_from_));
  if (!paused_) {
    held_.erase(0, held_from_);
    held_from_ = 0;
    // A quiet connection keeps no buffer.
    if (held_.empty()) std::string().swap(held_);
  }
  if (connection_ != nullptr) {
    if (!paused_) connection_->resume_reading();
  } else if (!paused_) {
    end({.code = websocket_close::kBroken});
  }
}

std::size_t WebSocketSession::read(std::string_view input) {
  std::size_t consumed = 0;
  paused_ = false;
  while (!closed_) {
    const std::string_view rest = input.substr(consumed);
    paused_ = message_ && !close_sent_ && reader_.is_at_message(rest);
    if (paused_) return consumed;
    const auto step = reader_.next(rest);
    if (!step) {
      if (step.error().code == websocket_close::kTooLarge) bitten_limit_ = "max_message_bytes";
      if (connection_ != nullptr && !close_sent_) write_close(step.error());
      finish(step.error());
      break;
    }
    consumed += step->consumed;
    if (step->event == WebSocketReader::Event::kNeedMore) return consumed;
    take(step->event);
  }
  return input.size();
}

void WebSocketSession::take(WebSocketReader::Event event) {
  switch (event) {
    case WebSocketReader::Event::kMessage: {
      WebSocketMessage message = reader_.take_message();
      // Drop messages that arrive during the closing handshake.
      if (close_sent_) return;
      message_ = std::move(message);
      return arrived_.notify();
    }
    case WebSocketReader::Event::kPing:
      return answer_ping(reader_.control());
    case WebSocketReader::Event::kClose:
      if (connection_ != nullptr && !close_sent_) write_close({.code = reader_.peer_close().code});
      return finish(reader_.peer_close());
    default:
      return;
  }
}

void WebSocketSession::answer_ping(std::string payload) {
  if (connection_ == nullptr || close_sent_) return;
  // A peer that pings faster than it reads gets only the latest pong (RFC 6455 section 5.5.3).
  if (connection_->has_room(setup_.limits.write_buffer_bytes)) {
    write({.opcode = WebSocketOpcode::kPong, .payload = payload});
  } else {
    unanswered_ping_ = std::move(payload);
  }
}

void WebSocketSession::on_written() {
  if (unanswered_ping_) answer_ping(*std::exchange(unanswered_ping_, std::nullopt));
  room_.set();
}

std::size_t WebSocketSession::buffered_bytes() const {
  return held_.size() + reader_.buffered_bytes() + (message_ ? message_->data.size() : 0);
}

void WebSocketSession::finish(WebSocketClose close) {
  if (connection_ != nullptr) connection_->close_after_flush();
  end(std::move(close));
}

void WebSocketSession::end(WebSocketClose close) {
  if (closed_) return;
  closed_ = std::move(close);
  arrived_.notify();
  room_.set();
  ended_.set();
}

void WebSocketSession::on_deadline(TimePoint now) {
  if (close_sent_) {
    bitten_limit_ = "close_timeout";
    return connection_->close_now();
  }
  const bool heard = std::exchange(heard_, false);
  if (!heard && asked_) {
    bitten_limit_ = "keepalive_interval";
    return connection_->close_now();
  }
  // No pong can be read while reading is paused. Ping anyway: writing to a dead peer fails.
  asked_ = !heard && !paused_;
  if (!heard) write({.opcode = WebSocketOpcode::kPing});
  connection_->set_deadline(now + setup_.limits.keepalive_interval);
}

void WebSocketSession::drain() {
  begin_close({.code = websocket_close::kGoingAway, .reason = "the server is stopping"});
}

void WebSocketSession::on_closed() {
  if (setup_.is_server && !bitten_limit_.empty()) count_limit(bitten_limit_);
  connection_ = nullptr;
  room_.set();
  ended_.set();
  if (!paused_) end({.code = websocket_close::kBroken});
}

}  // namespace skerry::http::internal
