// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http_error.h"
#include "skerry/http/server/http1.h"
#include "skerry/http/transport/upgrade.h"

namespace skerry::http::internal {

Http1ResponseOptions Http1Server::response_options(const Response& response) {
  // What is announced and will not be read to its end closes the connection, and the client must know beforehand.
  const bool unread = !message_ended_ && parser_.content_length().value_or(0) > received_ + kMaxDiscardedBytes;
  keep_alive_ = keep_alive_ && !draining_ && !half_closed_ && !continue_expected_ && !unread;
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
  // A status that is none is a fault of the handler.
  response = error_response(written.error());
  response.status = 500;
  Http1ResponseOptions changed = options;
  changed.body = {Http1Body::Kind::kLength, response.body.bytes().size()};
  chunked_ = false;
  (void)write_response_head(connection_.output(), response, changed);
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
  // The body may be read while the answer streams, and no interim response can follow the head.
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

// What there is of the response still goes out, with its head above all.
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
  if (!keep_alive_ || draining_) return connection_.close_after_flush();
  connection_.schedule_flush();
  connection_.set_deadline(in(options_.idle_timeout));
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
  // What came while the answers were not taken.
  read_held();
  start_head_clock();
}

}  // namespace skerry::http::internal
