// SPDX-License-Identifier: Apache-2.0
//
// Http2Server serves HTTP/2 on one connection, and Http2Exchange is one request on that connection.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/http/http2/keepalive.h"
#include "skerry/http/http2/session.h"
#include "skerry/http/limit.h"
#include "skerry/http/server/body_pace.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/transport/inbound.h"

namespace skerry::http::internal {

class Http2Server;

/// One stream, from its head to the end of the task that serves it.
class Http2Exchange final : public ServerExchange, public InboundSource {
 public:
  Http2Exchange(Http2Server& server, Http2Stream& stream) : server_(&server), stream_(&stream) {}

  bool send_interim(const ResponseHead& head) override;
  void respond(Response& response) override;
  bool begin_stream(Response& response) override;
  void push_chunk(std::string chunk) override;
  bool has_room() const override;
  void finish_stream(Headers trailers) override;
  void abort_stream() override;

  void on_consumed(std::size_t bytes) override;
  void on_wanted() override;
  void on_limits_lifted() override { limited_ = false; }
  void on_kept(std::size_t bytes) override;
  void on_abandoned() override;

  /// Populates the request. Its body is complete if the stream has already ended.
  void take_request(std::shared_ptr<const ConnectionInfo> info);
  /// The stream is gone, or the response complete.
  void close();
  void end_sink() {
    if (sink) std::exchange(sink, nullptr)->detach();
  }

  Http2Server* server_;
  /// Null once the stream is closed.
  Http2Stream* stream_;
  /// Keeps this object alive while the stream is open.
  std::shared_ptr<Http2Exchange> self_;
  /// Until the handler takes it.
  Request request_;
  std::shared_ptr<Inbound> inbound_;
  /// Body bytes that arrived before the handler started.
  std::string early_body_;
  std::uint64_t body_bytes_ = 0;
  /// The body bytes that the reader buffers.
  std::size_t kept_bytes_ = 0;
  skerry::internal::Fiber* fiber_ = nullptr;
  bool started_ = false;
  bool too_large_ = false;
  /// The server enforces the body's size and speed limits; see Body::lift_limits.
  bool limited_ = true;
  bool is_head_request_ = false;
  BodyPace pace_;
};

/// The memory of a request in flight, excluding headers and body: stream, exchange and handler task.
inline constexpr std::size_t kRequestBytes = 4096;

class Http2Server final : public ConnectionProtocol, public Http2Events {
 public:
  Http2Server(Connection& connection, ServerWorker& worker)
      : connection_(connection),
        worker_(worker),
        options_(*worker.options),
        session_(Http2Session::Side::kServer, options_.http2, *this),
        keepalive_(options_.keepalive_interval, options_.keepalive_timeout, steady_now()) {
    connection_.set_deadline(in(options_.idle_timeout));
  }
  ~Http2Server() override = default;

  void on_bytes(std::string_view bytes) override;
  bool on_peer_closed() override { return true; }
  bool produce(std::string& output) override;
  void on_written() override;
  std::size_t buffered_bytes() const override {
    const std::size_t requests = std::max(session_.open_streams(), running_handlers_);
    return session_.buffered_bytes() + kept_bytes_ + requests * kRequestBytes;
  }
  void on_deadline(TimePoint now) override;
  void drain() override;
  void on_closed() override;

  void on_head(Http2Stream& stream) override;
  void on_data(Http2Stream& stream, std::string_view data) override;
  void on_end(Http2Stream& stream) override;
  void on_drained(Http2Stream& stream) override;
  void on_stream_closed(Http2Stream& stream, Http2Error code) override;
  void on_goaway(std::int32_t, Http2Error) override {}
  void on_settings() override {}
  void on_ping_acknowledged() override { finish_drain(); }
  void on_limit(std::string_view name) override { worker_.telemetry->count_limit(name); }

 private:
  friend class Http2Exchange;

  TimePoint in(std::chrono::milliseconds duration) const { return connection_.turn_time() + duration; }
  static Http2Exchange* exchange_of(Http2Stream& stream) { return static_cast<Http2Exchange*>(stream.context); }
  void serve(std::shared_ptr<Http2Exchange> exchange);
  void refuse(Http2Stream& stream, const Error& error);
  /// Called when awaited body bytes arrive. Returns false if the body is too slow.
  bool end_wait(Http2Exchange& exchange);
  Error too_large() const {
    return limit_error("max_body_bytes", 413, "the body is larger than {} bytes", options_.max_body_bytes);
  }
  /// Fails bodies that timed out. Returns true while a handler is waiting for a body.
  bool check_body_clocks(TimePoint now);
  void finish_drain();
  /// When the idle timeout expires; PINGs do not extend it. Precondition: no stream is open.
  TimePoint idle_end();
  void watch_late_resets(TimePoint now);

  Connection& connection_;
  ServerWorker& worker_;
  const ServerOptions& options_;
  Http2Session session_;
  Keepalive keepalive_;
  std::shared_ptr<const ConnectionInfo> info_;
  /// Streams opened by the current input. They are served after the whole input is parsed, when most are complete.
  std::vector<std::shared_ptr<Http2Exchange>> arrived_;
  std::uint64_t request_count_ = 0;
  /// When the connection was first seen without streams.
  TimePoint idle_since_{};
  std::size_t running_handlers_ = 0;
  /// The bytes buffered by all body readers.
  std::size_t kept_bytes_ = 0;
  bool draining_ = false;
  bool drained_ = false;
};

}  // namespace skerry::http::internal
