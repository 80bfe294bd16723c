// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server/http1.h"

#include "skerry/http/http_error.h"
#include "skerry/http/limit.h"
#include "skerry/http/server/running_write.h"
#include "skerry/http/transport/upgrade.h"

namespace skerry::http::internal {
namespace {

/// The body bytes buffered while the handler is not reading. Beyond this, the client has to wait.
constexpr std::size_t kMaxBufferedBodyBytes = 64 * 1024;
/// How long a request may continue after a half-close, which can mean either a disconnect or just the end of input.
constexpr std::chrono::milliseconds kHalfCloseGrace{100};
/// How long a stopping server with a successor waits for the request that it can answer with Connection: close.
constexpr std::chrono::seconds kLastRequestGrace{1};

}  // namespace

void Http1Server::on_bytes(std::string_view bytes) {
  if (held_.empty()) {
    const std::size_t read = read_messages(bytes);
    if (read < bytes.size()) held_.assign(bytes.substr(read));
  } else {
    held_.append(bytes);
    drop_held(read_messages(held_));
  }
  start_head_clock();
}

void Http1Server::start_head_clock() {
  if (phase_ != Phase::kIdle || connection_.is_closing() || !has_room()) return;
  const bool within_head = !held_.empty() || !parser_.between_messages();
  // The first byte starts the header timeout; later bytes do not extend it.
  if (within_head && !head_begun_) connection_.set_deadline(in(options_.header_timeout));
  head_begun_ = within_head;
}

bool Http1Server::may_read() const {
  if (connection_.is_closing()) return false;
  // Stop reading requests from a client that does not read its responses.
  if (phase_ == Phase::kIdle) return has_room();
  if (phase_ != Phase::kServing) return true;
  // The next request waits for this response, and more body bytes wait for the handler to read.
  if (message_ended_) return false;
  return !inbound_ || inbound_->buffered_bytes() < kMaxBufferedBodyBytes;
}

std::size_t Http1Server::buffered_bytes() const {
  const std::size_t request = inbound_ ? head_bytes_ + inbound_->buffered_bytes() + kept_bytes_ : 0;
  return held_.size() + parser_.head_bytes() + request;
}

std::size_t Http1Server::read_messages(std::string_view input) {
  std::size_t consumed = 0;
  reading_ = true;
  while (may_read()) {
    const Result<Http1Step> step = parser_.next(input.substr(consumed));
    if (!step) {
      refuse(step.error());
      break;
    }
    consumed += step->consumed;
    if (!take_step(*step)) break;
  }
  reading_ = false;
  return consumed;
}

bool Http1Server::take_step(const Http1Step& step) {
  switch (step.event) {
    case Http1Event::kNeedMore:
      if (phase_ == Phase::kCollecting) serve(false);
      return false;
    case Http1Event::kHead:
      static_cast<RequestHead&>(request_) = parser_.take_head();
      body_.clear();
      message_ended_ = false;
      discarded_ = 0;
      received_ = 0;
      phase_ = Phase::kCollecting;
      break;
    case Http1Event::kData:
      take_data(step.data);
      break;
    case Http1Event::kEnd:
      message_ended_ = true;
      if (phase_ == Phase::kCollecting) {
        serve(true);
      } else if (inbound_) {
        inbound_->end(std::move(parser_.trailers()));
        std::exchange(inbound_, nullptr)->detach(request_over());
      }
      break;
  }
  return true;
}

void Http1Server::take_data(std::string_view data) {
  received_ += data.size();
  if (phase_ == Phase::kCollecting) {
    body_.append(data);
  } else if (inbound_) {
    inbound_->push(data);
    end_wait();
  } else {
    discarded_ += data.size();
    if (discarded_ > kMaxDiscardedBytes) {
      keep_alive_ = false;
      if (phase_ == Phase::kIdle) connection_.close_after_flush();
    }
  }
}

void Http1Server::end_wait() {
  if (!pace_.is_waiting()) return;
  connection_.set_deadline(Connection::kNever);
  pace_.end_wait(steady_now());
  if (pace_.keeps_up(received_, options_)) return;
  refuse(limit_error("min_body_bytes_per_second", 408, "the request body is arriving too slowly"));
}

void Http1Server::serve(bool complete) {
  phase_ = Phase::kServing;
  head_begun_ = false;
  ++request_count_;
  worker_.requests.add();
  connection_.set_deadline(Connection::kNever);
  is_head_request_ = request_.method == "HEAD";
  to_http10_ = request_.version == Version::kHttp10;
  const bool last = options_.max_requests_per_connection > 0 && request_count_ >= options_.max_requests_per_connection;
  if (last) worker_.telemetry->count_limit("max_requests_per_connection");
  keep_alive_ = parser_.keep_alive() && !last;
  continue_expected_ = !complete && body_.empty() && parser_.expects_continue();
  if (complete) {
    request_.body =
        parser_.trailers().empty() ? Body(std::move(body_)) : Body(std::move(body_), std::move(parser_.trailers()));
  } else {
    inbound_ = std::make_shared<Inbound>(this);
    kept_bytes_ = 0;
    pace_ = {};
    inbound_->push(std::exchange(body_, {}));
    head_bytes_ = request_.headers.list_size_bytes();
    request_.body = Body(std::make_unique<InboundReader>(inbound_), parser_.content_length());
  }
  if (!info_) info_ = connection_info(connection_.stream());
  request_.connection = info_;
  worker_.note_arrival(request_);
  connection_.spawn(
      "http request",
      [this, number = request_count_](const skerry::internal::SpawnEnd<void>&) {
        // The task was cancelled before completing the response, so the connection is unusable.
        if (answered_count_ < number) connection_.close_now();
      },
      &serve_request, &worker_, static_cast<ServerExchange*>(this), &request_);
}

void Http1Server::refuse(const Error& error) {
  worker_.refused_requests.add();
  keep_alive_ = false;
  if (phase_ == Phase::kServing) {
    // The handler is already running and gets the error when it reads the body.
    if (inbound_) std::exchange(inbound_, nullptr)->detach(worker_.telemetry->count_limit_of(error));
    message_ended_ = true;
    return;
  }
  phase_ = Phase::kServing;
  is_head_request_ = false;
  to_http10_ = false;
  message_ended_ = true;
  Response refusal = refusal_response(*worker_.telemetry, error);
  respond(refusal);
}

void Http1Server::read_held() {
  if (held_.empty() && message_ended_) return;
  drop_held(read_messages(held_));
  connection_.resume_reading();
}

void Http1Server::drop_held(std::size_t bytes) {
  if (bytes < held_.size()) {
    held_.erase(0, bytes);
  } else {
    // An idle connection keeps no buffer.
    std::string().swap(held_);
  }
}

void Http1Server::on_consumed(std::size_t) {
  if (reading_) return;
  read_held();
}

void Http1Server::on_kept(std::size_t bytes) {
  kept_bytes_ = bytes;
  connection_.count_memory();
}

void Http1Server::on_abandoned() {
  inbound_.reset();
  if (!reading_) read_held();
}

void Http1Server::on_wanted() {
  say_continue();
  pace_.begin_wait(steady_now());
  connection_.set_deadline(in(options_.body_timeout));
}

bool Http1Server::on_peer_closed() {
  if (phase_ != Phase::kServing) {
    // The client may only have half-closed the connection and still read the remaining output.
    if (connection_.unwritten_bytes() == 0) return true;
    connection_.close_after_flush();
    return false;
  }
  half_closed_ = true;
  if (inbound_) inbound_->fail(Error::unavailable("the client closed the connection before completing the request"));
  connection_.set_deadline(in(kHalfCloseGrace));
  return false;
}

void Http1Server::on_deadline(TimePoint) {
  if (half_closed_) return connection_.close_now();
  if (phase_ == Phase::kServing) {
    if (inbound_) refuse(limit_error("body_timeout", 408, "timed out waiting for the request body"));
    return;
  }
  if (head_begun_ && message_ended_) {
    return refuse(limit_error("header_timeout", 408, "timed out waiting for the request headers"));
  }
  if (!draining_) worker_.telemetry->count_limit("idle_timeout");
  connection_.close_after_flush();
}

void Http1Server::drain() {
  draining_ = true;
  if (phase_ != Phase::kIdle || head_begun_ || !message_ended_) return;
  if (!has_successor()) return connection_.close_after_flush();
  connection_.set_deadline(steady_now() + kLastRequestGrace);
}

bool Http1Server::has_successor() const {
  return worker_.screened != nullptr && worker_.screened->has_successor && worker_.screened->has_successor();
}

void Http1Server::on_closed() {
  if (running_write != nullptr) running_write->on_hang_up();
  end_sink();
  if (inbound_) std::exchange(inbound_, nullptr)->detach(Error::unavailable("the client disconnected"));
}

std::unique_ptr<ConnectionProtocol> make_http1_server(Connection& connection, ServerWorker& worker) {
  return std::make_unique<Http1Server>(connection, worker);
}

Http1ResponseOptions Http1Server::response_options(const Response& response) {
  // Too large an unread body closes the connection, and the response must announce that.
  const bool unread = !message_ended_ && parser_.content_length().value_or(0) > received_ + kMaxDiscardedBytes;
  // After 421, the client needs another connection, and a pool would offer it this one again.
  keep_alive_ = keep_alive_ && !draining_ && !half_closed_ && !continue_expected_ && !unread && response.status != 421;
  Http1ResponseOptions options{.keep_alive = keep_alive_, .to_http10 = to_http10_, .date = current_date()};
  if (response.status == 204 || response.status == 304) return options;
  const std::optional<std::uint64_t> size = response.producer ? std::nullopt : response.body.size();
  const bool with_trailers = !response.trailers.empty() && response.headers.contains("trailer") && !to_http10_;
  if (size && !with_trailers) {
    options.body = {Http1Body::Kind::kLength, *size};
  } else if (to_http10_) {
    options.body = {Http1Body::Kind::kUntilClose};
    options.keep_alive = keep_alive_ = false;
  } else {
    options.body = {Http1Body::Kind::kChunked};
  }
  return options;
}

void Http1Server::write_head(Response& response, const Http1ResponseOptions& options) {
  chunked_ = options.body.kind == Http1Body::Kind::kChunked;
  if (chunked_) announced_trailers_ = response.headers.get("trailer").value_or("");
  const Result<> written = write_response_head(connection_.output(), response, options);
  if (written) return;
  // An invalid status is a bug in the handler.
  response = error_response(written.error());
  response.status = 500;
  Http1ResponseOptions changed = options;
  changed.body = {Http1Body::Kind::kLength, response.body.bytes().size()};
  chunked_ = false;
  (void)write_response_head(connection_.output(), response, changed);
}

bool Http1Server::send_interim(const ResponseHead& head) {
  if (to_http10_ || connection_.is_closing()) return false;
  write_interim_response(connection_.output(), head);
  connection_.schedule_flush();
  return true;
}

void Http1Server::respond(Response& response) {
  const Http1ResponseOptions options = response_options(response);
  write_head(response, options);
  const bool no_body = options.body.kind == Http1Body::Kind::kNone && !response.body.bytes().empty();
  if (!is_head_request_ && !no_body) {
    if (chunked_) {
      write_chunk(connection_.output(), response.body.bytes());
      write_last_chunk(connection_.output(), response.trailers, announced_trailers_);
    } else {
      connection_.output().append(response.body.bytes());
    }
  }
  finish_response();
}

bool Http1Server::begin_stream(Response& response) {
  // The request body may be read while the response streams, and 100 Continue cannot follow the final head.
  if (inbound_) say_continue();
  const Http1ResponseOptions options = response_options(response);
  write_head(response, options);
  connection_.schedule_flush();
  if (!is_head_request_ && options.body.kind != Http1Body::Kind::kNone) return true;
  finish_response();
  return false;
}

void Http1Server::push_chunk(std::string chunk) {
  if (chunked_) {
    write_chunk(connection_.output(), chunk);
  } else {
    connection_.output().append(chunk);
  }
  connection_.schedule_flush();
}

void Http1Server::finish_stream(Headers trailers) {
  if (chunked_) write_last_chunk(connection_.output(), trailers, announced_trailers_);
  finish_response();
}

// The buffered part of the response, especially its head, is still sent.
void Http1Server::abort_stream() {
  end_sink();
  answered_count_ = request_count_;
  connection_.close_after_flush();
}

void Http1Server::end_sink() {
  if (sink) std::exchange(sink, nullptr)->detach();
}

Task<> Http1Server::upgrade(Response& response) {
  write_switching_protocols(connection_.output(), response.headers);
  connection_.schedule_flush();
  answered_count_ = request_count_;
  return response.upgrade->run(connection_, std::move(held_));
}

void Http1Server::finish_response() {
  end_sink();
  if (inbound_) std::exchange(inbound_, nullptr)->detach(request_over());
  phase_ = Phase::kIdle;
  answered_count_ = request_count_;
  if (!keep_alive_ || (draining_ && !has_successor())) return connection_.close_after_flush();
  connection_.schedule_flush();
  connection_.set_deadline(draining_ ? steady_now() + kLastRequestGrace : in(options_.idle_timeout));
  if (reading_) return;
  read_held();
  start_head_clock();
}

void Http1Server::say_continue() {
  if (!std::exchange(continue_expected_, false)) return;
  write_continue(connection_.output());
  connection_.schedule_flush();
}

void Http1Server::on_written() {
  if (sink) sink->notify_room();
  if (phase_ != Phase::kIdle || held_.empty()) return;
  // Process requests that arrived while output was blocked.
  read_held();
  start_head_clock();
}

}  // namespace skerry::http::internal
