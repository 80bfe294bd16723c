// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/connection.h"

#include <algorithm>
#include <cstring>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"

namespace skerry::amqp::internal {
namespace {

constexpr std::size_t kReadBufferBytes = 64 * 1024;
// A tick is half a heartbeat interval.
constexpr int kMaxSilentTicks = 4;

}  // namespace

Task<std::shared_ptr<Connection>> Connection::open(net::HostPort host, Settings settings,
                                                   std::shared_ptr<net::TlsClient> tls) {
  std::unique_ptr<net::Stream> stream = co_await net::connect(host);
  if (tls) stream = co_await tls->connect(std::move(stream), host.host);
  const auto connection = std::make_shared<Connection>(host.to_string(), std::move(settings));
  connection->output_->buffer() = kProtocolHeader;
  go_named("amqp connection", run, connection, std::move(stream));
  Defer abandon([&] { connection->close(); });
  co_await connection->handshake_ended_.wait();
  if (!connection->is_open()) co_return *connection->problem();
  abandon.cancel();
  co_return connection;
}

Task<> Connection::run(std::shared_ptr<Connection> self, std::unique_ptr<net::Stream> stream) {
  Result<> ended;
  const Defer finish([&] {
    stream.reset();
    const std::lock_guard lock(self->output_->mutex);
    self->end(ended ? Error::unavailable("the connection to {} was closed", self->peer_) : ended.error());
    self->closed_.set();
  });
  ended = co_await race(self->read_frames(*stream), self->write_frames(*stream), self->exchange_heartbeats(),
                        self->limit_closing())
              .result();
}

Task<> Connection::read_frames(net::Stream& stream) {
  std::string buffer(kReadBufferBytes, '\0');
  std::size_t filled = 0;
  while (const std::size_t received = co_await net::read_some(stream, std::span(buffer).subspan(filled))) {
    silent_ticks_ = 0;
    std::string_view rest(buffer.data(), filled + received);
    co_await on_bytes(rest);
    filled = rest.size();
    std::memmove(buffer.data(), rest.data(), filled);
    if (filled == buffer.size()) buffer.resize(2 * filled);
  }
}

Task<> Connection::write_frames(net::Stream& stream) {
  for (std::string writing;; writing.clear()) {
    co_await output_->has_bytes.wait();
    // Lets the tasks that are ready add their frames to this write.
    co_await yield();
    {
      const std::lock_guard lock(output_->mutex);
      if (!output_->has_room()) output_->room_changed.set();
      writing.swap(output_->unsent);
      output_->has_bytes.reset();
    }
    if (!writing.empty()) co_await net::write_all(stream, writing);
    if (writing.capacity() > 2 * kMaxUnsentBytes) std::string().swap(writing);
  }
}

Task<> Connection::exchange_heartbeats() {
  co_await handshake_ended_.wait();
  // Returning would end the connection.
  if (settings_.heartbeat_seconds == 0) co_await closed_.wait();
  const std::chrono::milliseconds interval = std::chrono::seconds(settings_.heartbeat_seconds);
  while (silent_ticks_++ < kMaxSilentTicks) {
    co_await sleep(interval / 2);
    const std::lock_guard lock(output_->mutex);
    if (open_ && output_->unsent.empty()) append_frame(output_->buffer(), {FrameType::kHeartbeat, 0, {}});
  }
  co_await Error::unavailable("{} missed two heartbeats", peer_);
}

Task<> Connection::limit_closing() {
  co_await closing_.wait();
  if (established_) co_await sleep(kCloseTimeout);
}

Result<> Connection::on_bytes(std::string_view& bytes) {
  const std::lock_guard lock(output_->mutex);
  for (;;) {
    Result<std::optional<Frame>> taken = take_frame(bytes);
    if (!taken) return fail(std::move(taken));
    if (!*taken) return {};
    const Frame& frame = **taken;
    Result<> handled;
    if (const auto found = sessions_.find(frame.channel); found != sessions_.end()) {
      handled = found->second->on_frame(frame);
      if (found->second->is_released()) sessions_.erase(found);
    } else if (frame.channel == 0 && frame.type == FrameType::kMethod) {
      handled = on_method(Reader(frame.payload));
    }
    if (!handled) return handled;
  }
}

Result<> Connection::on_method(Reader in) {
  switch (Method{in.integer<std::uint32_t>()}) {
    case Method::kConnectionStart:
      return log_in(in);
    case Method::kConnectionTune:
      if (!established_) tune(in);
      return {};
    case Method::kConnectionOpenOk:
      established_ = true;
      handshake_ended_.set();
      return {};
    case Method::kConnectionBlocked:
      output_->blocked = in.short_string();
      return {};
    case Method::kConnectionUnblocked:
      output_->blocked.reset();
      output_->room_changed.set();
      return {};
    case Method::kConnectionClose:
      output_->send(0, connection_close_ok());
      end(close_reason(in));
      return {};
    case Method::kConnectionCloseOk:
      return fail(Error::unavailable("the connection to {} was closed", peer_));
    default:
      return fail(protocol_error("an unknown connection method"));
  }
}

Result<> Connection::log_in(Reader& start) {
  start.integer<std::uint16_t>();  // protocol version
  start.long_string();             // server properties
  const std::string_view offered = start.long_string();
  const std::string_view mechanism = settings_.external_login ? "EXTERNAL" : "PLAIN";
  if (!offered.contains(mechanism)) {
    return fail(Error::unauthenticated("the broker offers the login mechanisms {}, but not {}", offered, mechanism));
  }
  const std::string response = settings_.external_login ? "" : '\0' + settings_.user + '\0' + settings_.password;
  output_->send(0, connection_start_ok(settings_.name, mechanism, response));
  return {};
}

void Connection::tune(Reader& proposal) {
  Tuning& tuning = output_->tuning;
  // Zero means that the broker has no limit.
  if (const auto channels = proposal.integer<std::uint16_t>()) tuning.max_channel = channels;
  if (const auto bytes = proposal.integer<std::uint32_t>()) {
    tuning.max_frame_bytes = std::clamp(bytes, kMinFrameBytes, tuning.max_frame_bytes);
  }
  if (settings_.max_channel != 0) tuning.max_channel = std::min(tuning.max_channel, settings_.max_channel);
  if (settings_.max_frame_bytes != 0)
    tuning.max_frame_bytes = std::min(tuning.max_frame_bytes, settings_.max_frame_bytes);
  tuning.heartbeat_seconds = settings_.heartbeat_seconds;
  output_->send(0, connection_tune_ok(tuning));
  output_->send(0, connection_open(settings_.virtual_host));
}

std::optional<Error> Connection::problem() const {
  const std::lock_guard lock(output_->mutex);
  if (error_ || !output_->blocked) return error_;
  return Error::resource_exhausted("{} blocks publishers: {}", peer_, *output_->blocked);
}

Result<std::shared_ptr<Session>> Connection::add_session() {
  if (!open_) return fail(*error_);
  const std::uint16_t limit = output_->tuning.max_channel;
  if (sessions_.size() >= limit) {
    return fail(Error::resource_exhausted("all {} channels to {} are in use; raise channel_max or use a second client",
                                          limit, peer_));
  }
  do {
    last_channel_ = static_cast<std::uint16_t>(last_channel_ % limit + 1);
  } while (sessions_.contains(last_channel_));
  return sessions_[last_channel_] = std::make_shared<Session>(output_, last_channel_);
}

Result<std::shared_ptr<Session>> Connection::open_session() {
  const std::lock_guard lock(output_->mutex);
  return add_session();
}

Result<std::shared_ptr<Session>> Connection::shared_session(const std::string& key) {
  const std::lock_guard lock(output_->mutex);
  const auto found = shared_sessions_.find(key);
  if (found != shared_sessions_.end() && found->second->is_open()) return found->second;
  const bool crowded = shared_sessions_.size() >= kMaxIdleSessions;
  std::erase_if(shared_sessions_, [crowded](const auto& entry) {
    // Only the two tables refer to an idle session.
    if (crowded && entry.second.use_count() == 2) entry.second->close_with(Error::unavailable("the channel was idle"));
    return !entry.second->is_open();
  });
  Result<std::shared_ptr<Session>> session = add_session();
  if (session) shared_sessions_[key] = *session;
  return session;
}

Task<std::string> Connection::call(Request request) {
  const std::shared_ptr<Session> session = co_await open_session();
  const Defer release([&] { session->close(); });
  co_return co_await session->call(std::move(request));
}

void Connection::close() {
  const std::lock_guard lock(output_->mutex);
  if (open_) output_->send(0, connection_close());
  end(client_closed_error());
}

void Connection::end(const Error& error) {
  if (!open_) return;
  error_ = error;
  open_ = false;
  for (const auto& [channel, session] : std::exchange(sessions_, {})) session->end(error);
  shared_sessions_.clear();
  handshake_ended_.set();
  closing_.set();
}

}  // namespace skerry::amqp::internal
