// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http1/framing.h"
#include "skerry/http/server/http2.h"

namespace skerry::http::internal {

namespace {

/// gRPC has no use for a date and a length, and would see them as metadata.
bool is_grpc(const Response& response) {
  return response.headers.get("content-type").value_or("").starts_with("application/grpc");
}

void add_date(Response& response) {
  if (is_grpc(response)) return;
  if (!response.headers.contains("date")) response.headers.add_validated("date", current_date());
}

}  // namespace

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
  std::exchange(inbound_, nullptr)->detach(Error::unavailable("the client has gone, or reset the request"));
}

void Http2Exchange::respond(Response& response) {
  if (stream_ == nullptr) return;
  std::optional<std::uint64_t> length;
  const bool may_have_body = response.status != 204 && response.status != 304;
  if (may_have_body && response.trailers.empty() && !is_grpc(response)) length = response.body.bytes().size();
  std::string body = may_have_body && !is_head_request_ ? response.body.take_bytes() : std::string();
  add_date(response);
  const Result<> sent =
      server_->session_.respond(*stream_, response, std::move(body), std::move(response.trailers), length);
  if (!sent) server_->refuse(*stream_, http_error(500, "{}", sent.error().message()));
  server_->connection_.schedule_flush();
}

bool Http2Exchange::begin_stream(Response& response) {
  if (stream_ == nullptr) return false;
  // The body may be read while the answer streams, and no interim response can follow the head.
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
  // What comes from now on is consumed unread.
  const std::size_t unread = inbound_->buffered_bytes();
  inbound_.reset();
  on_consumed(unread);
}

}  // namespace skerry::http::internal
