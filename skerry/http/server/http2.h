// SPDX-License-Identifier: Apache-2.0
//
// Http2Server: HTTP/2 on one connection of a server, and Http2Exchange: one request on it (server_http2_exchange.cc).
// Internal to http/.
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

  /// Fills the request; its body is complete when the stream has ended by now.
  void take_request(std::shared_ptr<const ConnectionInfo> info);
  /// The stream is gone, or the response complete.
  void close();
  void end_sink() {
    if (sink) std::exchange(sink, nullptr)->detach();
  }

  Http2Server* server_;
  /// Null once the stream is closed.
  Http2Stream* stream_;
  /// Keeps this object while the stream is open.
  std::shared_ptr<Http2Exchange> self_;
  /// Until the handler takes it.
  Request request_;
  std::shared_ptr<Inbound> inbound_;
  /// What came before the handler was started.
  std::string early_body_;
  std::uint64_t body_bytes_ = 0;
  /// What the reader keeps of the body.
  std::size_t kept_bytes_ = 0;
  skerry::internal::Fiber* fiber_ = nullptr;
  bool started_ = false;
  bool too_large_ = false;
  /// Size and pace of the body are the server's to bound, and not the reader's.
  bool limited_ = true;
  bool is_head_request_ = false;
  BodyPace pace_;
};

/// What a request that has not ended costs beside its fields and its body: stream, exchange, and the handler's task.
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
  /// Ends the wait for a body of which something has come. False when it comes too slowly.
  bool end_wait(Http2Exchange& exchange);
  Error too_large() const {
    return limit_error("max_body_bytes", 413, "the body is larger than {} bytes", options_.max_body_bytes);
  }
  /// Fails bodies that did not come in time. True while one is waited for.
  bool check_body_clocks(TimePoint now);
  void finish_drain();
  /// When the connection ends unless a request comes. Who only pings is idle too. Precondition: there is no stream.
  TimePoint idle_end();

  Connection& connection_;
  ServerWorker& worker_;
  const ServerOptions& options_;
  Http2Session session_;
  Keepalive keepalive_;
  std::shared_ptr<const ConnectionInfo> info_;
  /// Streams whose heads came with this input. They are served when all of it was read: most requests are complete
  /// then.
  std::vector<std::shared_ptr<Http2Exchange>> arrived_;
  std::uint64_t request_count_ = 0;
  /// Since when there is no stream, as far as that was looked at.
  TimePoint idle_since_{};
  std::size_t running_handlers_ = 0;
  /// What the readers of all bodies keep.
  std::size_t kept_bytes_ = 0;
  bool draining_ = false;
  bool drained_ = false;
};

}  // namespace skerry::http::internal
