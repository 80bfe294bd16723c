// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server/http2.h"

#include "skerry/http/http1/framing.h"
#include "skerry/http/server/running_write.h"

namespace skerry::http::internal {
namespace {

/// The output produced per batch. The next batch follows when this one has been written.
constexpr std::size_t kMaxOutputBytes = 256 * 1024;
/// How often to check for stalled streams.
constexpr std::chrono::milliseconds kTickInterval{1000};
/// The check interval while no stream is waiting for the client.
constexpr std::chrono::milliseconds kIdleTickInterval{10'000};
/// The limit on handlers still running after their streams were reset, as a multiple of the stream limit. Further
/// streams are refused, so resets cannot be used to bypass the stream limit.
constexpr std::size_t kMaxHandlersPerStream = 2;

/// gRPC does not need Date or Content-Length, and would treat them as metadata.
bool is_grpc_response(const Response& response) {
  return response.headers.get("content-type").value_or("").starts_with("application/grpc");
}

void add_date(Response& response) {
  if (is_grpc_response(response)) return;
  if (!response.headers.contains("date")) response.headers.add_validated("date", current_date());
}

}  // namespace

void Http2Server::on_bytes(std::string_view bytes) {
  const TimePoint now = connection_.turn_time();
  keepalive_.received(now);
  const bool was_idle = session_.open_streams() == 0;
  const Result<> received = session_.receive(bytes, now);
  std::vector<std::shared_ptr<Http2Exchange>> arrived = std::exchange(arrived_, {});
  for (std::shared_ptr<Http2Exchange>& exchange : arrived) {
    if (exchange->stream_ == nullptr) continue;
    if (exchange->too_large_) {
      refuse(*exchange->stream_, too_large());
    } else {
      serve(std::move(exchange));
    }
  }
  arrived.clear();
  if (arrived_.empty()) arrived_ = std::move(arrived);
  if (!received || session_.finished()) return connection_.close_after_flush();
  if (was_idle && session_.open_streams() > 0)
    connection_.set_deadline(std::min(now + kTickInterval, keepalive_.next()));
  connection_.schedule_flush();
}

bool Http2Server::produce(std::string& output) { return session_.produce(output, kMaxOutputBytes); }

void Http2Server::on_head(Http2Stream& stream) {
  if (stream.refusal()) return refuse(stream, *stream.refusal());
  const std::optional<std::string_view> length = stream.headers().get("content-length");
  if (length && parse_content_length(*length).value_or(0) > options_.max_body_bytes) {
    return refuse(stream, too_large());
  }
  const std::size_t max_handlers = options_.http2.max_concurrent_streams * kMaxHandlersPerStream;
  if (running_handlers_ + arrived_.size() >= max_handlers) {
    on_limit("max_concurrent_streams");
    return session_.reset(stream, Http2Error::kRefusedStream);
  }
  auto exchange = skerry::internal::make_recycled<Http2Exchange>(*this, stream);
  exchange->self_ = exchange;
  stream.context = exchange.get();
  arrived_.push_back(std::move(exchange));
}

void Http2Server::refuse(Http2Stream& stream, const Error& error) {
  worker_.refused_requests.add();
  Response response = refusal_response(*worker_.telemetry, error);
  const std::size_t size = response.body.bytes().size();
  (void)session_.respond(stream, response, response.body.take_bytes(), {}, size);
}

void Http2Server::serve(std::shared_ptr<Http2Exchange> exchange) {
  worker_.requests.add();
  ++running_handlers_;
  if (++request_count_ == options_.max_requests_per_connection) {
    on_limit("max_requests_per_connection");
    drain();
  }
  if (!info_) info_ = connection_info(connection_.stream());
  exchange->take_request(info_);
  Http2Exchange* raw = exchange.get();
  raw->started_ = true;
  worker_.note_arrival(raw->request_);
  raw->fiber_ = connection_.spawn(
      "http request",
      [this, exchange = std::move(exchange)](const skerry::internal::SpawnEnd<void>&) {
        --running_handlers_;
        exchange->fiber_ = nullptr;
        exchange->close();
      },
      &serve_request, &worker_, static_cast<ServerExchange*>(raw), &raw->request_);
}

void Http2Server::on_data(Http2Stream& stream, std::string_view data) {
  if (stream.context == nullptr) return session_.consume(stream, data.size());
  Http2Exchange& exchange = *exchange_of(stream);
  exchange.body_bytes_ += data.size();
  if (exchange.limited_ && exchange.body_bytes_ > options_.max_body_bytes) {
    exchange.too_large_ = true;
    if (exchange.inbound_) exchange.inbound_->fail(worker_.telemetry->count_limit_of(too_large()));
    return session_.consume(stream, data.size());
  }
  if (exchange.pace_.is_waiting() && !end_wait(exchange)) return session_.consume(stream, data.size());
  if (exchange.inbound_) {
    exchange.inbound_->push(data);
  } else if (!exchange.started_) {
    exchange.early_body_.append(data);
  } else {
    session_.consume(stream, data.size());
  }
}

bool Http2Server::end_wait(Http2Exchange& exchange) {
  exchange.pace_.end_wait(steady_now());
  if (!exchange.limited_ || !exchange.inbound_ || exchange.pace_.keeps_up(exchange.body_bytes_, options_)) return true;
  const Error slow = limit_error("min_body_bytes_per_second", 408, "the request body is arriving too slowly");
  exchange.inbound_->fail(worker_.telemetry->count_limit_of(slow));
  return false;
}

void Http2Server::on_end(Http2Stream& stream) {
  if (stream.context == nullptr) return;
  Http2Exchange& exchange = *exchange_of(stream);
  if (exchange.inbound_) exchange.inbound_->end(std::move(stream.trailers()));
}

void Http2Server::on_drained(Http2Stream& stream) {
  if (stream.context == nullptr) return;
  if (const Http2Exchange* exchange = exchange_of(stream); exchange->sink) exchange->sink->notify_room();
}

void Http2Server::on_stream_closed(Http2Stream& stream, Http2Error) {
  idle_since_ = {};
  if (stream.context == nullptr) return;
  const std::shared_ptr<Http2Exchange> held = std::move(exchange_of(stream)->self_);
  stream.context = nullptr;
  Http2Exchange& exchange = *held;
  exchange.stream_ = nullptr;
  exchange.close();
  // A task whose response is complete finishes by itself; any other task is no longer needed.
  if (exchange.fiber_ != nullptr && !stream.local_ended()) {
    if (exchange.running_write != nullptr) exchange.running_write->on_hang_up();
    exchange.fiber_->cancel(exchange.hang_up_cause());
  }
}

void Http2Server::finish_drain() {
  if (!draining_ || drained_) return;
  drained_ = true;
  session_.finish_shutdown();
}

void Http2Server::on_written() {
  if (session_.finished()) return connection_.close_after_flush();
  if (session_.open_streams() == 0) connection_.set_deadline(draining_ ? in(Connection::kLingerTime) : idle_end());
  watch_late_resets(connection_.turn_time());
}

// While draining, an earlier deadline would cut short the wait for the PING.
void Http2Server::watch_late_resets(TimePoint now) {
  const TimePoint due = session_.next_late_reset(now);
  if (due < connection_.deadline() && !draining_) connection_.set_deadline(due);
}

Http2Server::TimePoint Http2Server::idle_end() {
  if (idle_since_ == TimePoint()) idle_since_ = connection_.turn_time();
  return idle_since_ + options_.idle_timeout;
}

bool Http2Server::check_body_clocks(TimePoint now) {
  bool any_waits = false;
  session_.for_each_stream([&](Http2Stream& stream) {
    if (stream.context == nullptr) return;
    Http2Exchange& exchange = *exchange_of(stream);
    if (!exchange.pace_.is_waiting() || !exchange.inbound_ || !exchange.limited_) return;
    any_waits = true;
    if (exchange.pace_.silence(now) <= options_.body_timeout) return;
    const Error late = limit_error("body_timeout", 408, "timed out waiting for the request body");
    exchange.inbound_->fail(worker_.telemetry->count_limit_of(late));
  });
  return any_waits;
}

void Http2Server::on_deadline(TimePoint now) {
  if (session_.open_streams() == 0) {
    // The last stream may have closed without a response, as a cancelled request does.
    if (!draining_ && now < idle_end()) {
      (void)session_.tick(now);
      connection_.set_deadline(idle_end());
      watch_late_resets(now);
      return connection_.schedule_flush();
    }
    if (!draining_) worker_.telemetry->count_limit("idle_timeout");
    session_.terminate(Http2Error::kNoError);
    return connection_.close_after_flush();
  }
  // Send the final GOAWAY even if the client does not acknowledge the PING.
  finish_drain();
  const bool streams_wait = session_.tick(now);
  const bool bodies_wait = check_body_clocks(now);
  const Keepalive::Step step = keepalive_.step(now);
  if (step == Keepalive::Step::kGone) {
    on_limit("keepalive_timeout");
    return connection_.close_now();
  }
  if (step == Keepalive::Step::kPing) session_.ping();
  const TimePoint tick = now + (streams_wait || bodies_wait ? kTickInterval : kIdleTickInterval);
  connection_.set_deadline(std::min(tick, keepalive_.next()));
  watch_late_resets(now);
  connection_.schedule_flush();
}

void Http2Server::drain() {
  if (std::exchange(draining_, true)) return;
  session_.begin_shutdown();
  connection_.set_deadline(in(Connection::kLingerTime));
  connection_.schedule_flush();
}

void Http2Server::on_closed() {
  session_.for_each_stream([this](Http2Stream& stream) { on_stream_closed(stream, Http2Error::kCancel); });
}

std::unique_ptr<ConnectionProtocol> make_http2_server(Connection& connection, ServerWorker& worker) {
  return std::make_unique<Http2Server>(connection, worker);
}

void Http2Exchange::take_request(std::shared_ptr<const ConnectionInfo> info) {
  const std::optional<std::string_view> length = stream_->headers().get("content-length");
  std::optional<std::uint64_t> size;
  if (length) size = parse_content_length(*length).value_or(0);
  static_cast<RequestHead&>(request_) = stream_->take_request();
  is_head_request_ = request_.method == "HEAD";
  request_.connection = std::move(info);
  if (stream_->remote_ended()) {
    server_->session_.consume(*stream_, early_body_.size());
    request_.body = stream_->trailers().empty() ? Body(std::move(early_body_))
                                                : Body(std::move(early_body_), std::move(stream_->trailers()));
    return;
  }
  inbound_ = std::make_shared<Inbound>(this);
  inbound_->push(early_body_);
  early_body_.clear();
  request_.body = Body(std::make_unique<InboundReader>(inbound_), size);
}

void Http2Exchange::close() {
  end_sink();
  if (!inbound_) return;
  on_kept(0);
  std::exchange(inbound_, nullptr)->detach(Error::unavailable("the client disconnected or reset the stream"));
}

bool Http2Exchange::send_interim(const ResponseHead& head) {
  if (stream_ == nullptr) return false;
  server_->session_.send_interim(*stream_, head);
  server_->connection_.schedule_flush();
  return true;
}

void Http2Exchange::respond(Response& response) {
  if (stream_ == nullptr) return;
  std::optional<std::uint64_t> length;
  const bool may_have_body = response.status != 204 && response.status != 304;
  if (may_have_body && response.trailers.empty() && !is_grpc_response(response)) length = response.body.bytes().size();
  std::string body = may_have_body && !is_head_request_ ? response.body.take_bytes() : std::string();
  add_date(response);
  const Result<> sent =
      server_->session_.respond(*stream_, response, std::move(body), std::move(response.trailers), length);
  if (!sent) server_->refuse(*stream_, http_error(500, "{}", sent.error().message()));
  server_->connection_.schedule_flush();
}

bool Http2Exchange::begin_stream(Response& response) {
  if (stream_ == nullptr) return false;
  // The request body may be read while the response streams, and 100 Continue cannot follow the final head.
  if (inbound_ && stream_->expects_continue()) server_->session_.send_continue(*stream_);
  add_date(response);
  const bool may_have_body = response.status != 204 && response.status != 304;
  const bool has_body = may_have_body && !is_head_request_;
  const std::optional<std::uint64_t> length = may_have_body && !response.producer ? response.body.size() : std::nullopt;
  Result<> begun;
  if (has_body) {
    begun = server_->session_.begin_response(*stream_, response, length);
  } else {
    begun = server_->session_.respond(*stream_, response, {}, {}, length);
  }
  if (!begun) server_->refuse(*stream_, http_error(500, "{}", begun.error().message()));
  server_->connection_.schedule_flush();
  return begun && has_body;
}

void Http2Exchange::push_chunk(std::string chunk) {
  if (stream_ == nullptr) return;
  server_->session_.write(*stream_, std::move(chunk));
  server_->connection_.schedule_flush();
}

bool Http2Exchange::has_room() const {
  return stream_ == nullptr || stream_->queued_bytes() <= server_->options_.write_buffer_bytes;
}

void Http2Exchange::finish_stream(Headers trailers) {
  end_sink();
  if (stream_ == nullptr) return;
  server_->session_.end(*stream_, std::move(trailers));
  server_->connection_.schedule_flush();
}

void Http2Exchange::abort_stream() {
  end_sink();
  if (stream_ == nullptr) return;
  server_->session_.reset(*stream_, Http2Error::kInternalError);
  server_->connection_.schedule_flush();
}

void Http2Exchange::on_consumed(std::size_t bytes) {
  if (stream_ == nullptr) return;
  server_->session_.consume(*stream_, bytes);
  server_->connection_.schedule_flush();
}

void Http2Exchange::on_wanted() {
  pace_.begin_wait(steady_now());
  if (stream_ == nullptr || !stream_->expects_continue()) return;
  server_->session_.send_continue(*stream_);
  server_->connection_.schedule_flush();
}

void Http2Exchange::on_kept(std::size_t bytes) {
  server_->kept_bytes_ += bytes - std::exchange(kept_bytes_, bytes);
  server_->connection_.count_memory();
}

void Http2Exchange::on_abandoned() {
  on_kept(0);
  // Further data is discarded.
  const std::size_t unread = inbound_->buffered_bytes();
  inbound_.reset();
  on_consumed(unread);
}

}  // namespace skerry::http::internal
