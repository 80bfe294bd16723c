// SPDX-License-Identifier: Apache-2.0
//
// The header blocks that come in, to heads and trailers (RFC 9113 sections 4.3 and 8). Every block is decoded, whether
// or not anybody wants it: the blocks behind it count on the table that it leaves.
#include <utility>

#include "skerry/http/http2/session.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/limit.h"
#include "skerry/http/transport/request_target.h"
#include "skerry/http/uri.h"

namespace skerry::http {

using internal::FrameHeader;

namespace {

/// RFC 9113 section 8.2.3: the crumbs of a cookie are one field again before anybody else sees them.
void join_cookies(Headers& headers) {
  const std::vector<std::string_view> crumbs = headers.get_all("cookie");
  if (crumbs.size() < 2) return;
  std::string joined;
  for (const std::string_view crumb : crumbs) joined.append(joined.empty() ? "" : "; ").append(crumb);
  // Crumbs were valid one by one, so this is.
  (void)headers.set("cookie", joined);
}

/// The same strictness as over HTTP/1.1, so that a request can be passed on over either.
std::optional<Error> find_refusal(RequestHead& head) {
  if (head.method == "CONNECT") return http_error(501, "CONNECT is not supported");
  const bool target_ok = head.target == "*" ? head.method == "OPTIONS" : head.target.starts_with('/');
  if (!target_ok || !internal::has_only_target_characters(head.target)) {
    return http_error(400, "invalid method or path");
  }
  if (head.headers.contains("host")) {
    const std::vector<std::string_view> hosts = head.headers.get_all("host");
    if (head.authority.empty()) head.authority = hosts.front();
    if (hosts.size() > 1 || !internal::equals_ignoring_case(hosts.front(), head.authority)) {
      return http_error(400, "invalid host, or Host differs from :authority");
    }
    head.headers.remove("host");
  }
  if (!is_valid_authority(head.authority)) {
    // Clients of gRPC have written their whole target there, "http://127.0.0.1:2379". Nobody asks a call for its host.
    if (!head.headers.get("content-type").value_or("").starts_with("application/grpc")) {
      return http_error(400, "invalid host");
    }
    head.authority.clear();
  }
  return std::nullopt;
}

}  // namespace

bool Http2Session::strip(const FrameHeader& header, std::string_view& payload) {
  std::size_t padding = 0;
  if (header.has(internal::kPaddedFlag) && !payload.empty()) {
    padding = internal::read_number(payload, 0, 1);
    payload.remove_prefix(1);
  }
  const std::size_t priority = header.has(internal::kPriorityFlag) ? internal::kPriorityBytes : 0;
  if (padding + priority > payload.size() || (header.has(internal::kPaddedFlag) && header.length == 0)) {
    fail_with(Http2Error::kProtocolError, "HEADERS are shorter than they say");
    return false;
  }
  if (priority > 0 && internal::read_stream_id(payload, 0) == header.stream) {
    fail_with(Http2Error::kProtocolError, "a stream depends on itself");
    return false;
  }
  payload.remove_prefix(priority);
  payload.remove_suffix(padding);
  return true;
}

// The stream that the block belongs to; null when the block must be read, for the sake of the table, and forgotten.
Http2Stream* Http2Session::stream_of_headers(const FrameHeader& header) {
  const bool is_new = side_ == Side::kServer && header.stream > last_peer_stream_;
  if ((header.stream & 1) == 0 || (!is_new && is_idle(header.stream))) {
    fail_with(Http2Error::kProtocolError, "HEADERS for a stream that cannot be opened");
    return nullptr;
  }
  if (!is_new) {
    Http2Stream* stream = find_live(header.stream);
    if (stream == nullptr) {
      expect_late_frame(header.stream);
      return nullptr;
    }
    if (stream->remote_ended_) {
      fault(*stream, Http2Error::kStreamClosed);
      return nullptr;
    }
    using Block = internal::Http2MessageRules::Block;
    stream->rules_.begin(stream->head_done_ ? Block::kTrailers : Block::kResponse);
    return stream;
  }
  last_peer_stream_ = header.stream;
  // What was opened after the last GOAWAY is not processed (RFC 9113 section 6.8).
  if (goaway_sent_) return nullptr;
  if (streams_.size() >= options_.max_concurrent_streams) {
    events_.on_limit("max_concurrent_streams");
    queue_reset(header.stream, Http2Error::kRefusedStream);
    count_glitch();
    return nullptr;
  }
  ++request_count_;
  last_processed_stream_ = header.stream;
  Http2Stream& stream = add_stream(header.stream);
  stream.rules_.begin(internal::Http2MessageRules::Block::kRequest);
  return &stream;
}

void Http2Session::on_headers_frame(const FrameHeader& header, std::string_view payload) {
  if (!strip(header, payload)) return;
  Http2Stream* stream = stream_of_headers(header);
  if (failure_) return;
  const bool ends_stream = header.has(internal::kEndStreamFlag);
  if (header.has(internal::kEndHeadersFlag)) return take_block(stream, payload, ends_stream);
  block_stream_ = header.stream;
  block_is_wanted_ = stream != nullptr;
  block_ends_stream_ = ends_stream;
  block_.assign(payload);
  continuations_ = 0;
}

void Http2Session::on_continuation(const FrameHeader& header, std::string_view payload) {
  // A block this large is refused whatever it holds: nobody makes fields larger than they are.
  const std::size_t max_block_bytes = 2 * options_.max_header_list_bytes + internal::kMaxFrameBytes;
  if (++continuations_ > options_.max_continuations || block_.size() + payload.size() > max_block_bytes) {
    return exceed("max_continuations", "too many CONTINUATION frames");
  }
  block_.append(payload);
  if (!header.has(internal::kEndHeadersFlag)) return;
  block_stream_ = 0;
  const std::string block = std::exchange(block_, {});
  take_block(block_is_wanted_ ? find(header.stream) : nullptr, block, block_ends_stream_);
}

void Http2Session::take_block(Http2Stream* stream, std::string_view block, bool ends_stream) {
  using Step = internal::HpackDecoder::Step;
  internal::HpackField field;
  decoder_.begin(block);
  Step step = Step::kField;
  while ((step = decoder_.next(field)) == Step::kField) {
    if (stream != nullptr && !stream->reset_ && !stream->refusal_) take_field(*stream, field);
  }
  if (step == Step::kError) return fail_with(Http2Error::kCompressionError, "a header block cannot be read");
  if (stream != nullptr && !stream->reset_ && !failure_) finish_block(*stream, ends_stream);
}

void Http2Session::take_field(Http2Stream& stream, const internal::HpackField& field) {
  const std::size_t bytes = field.name.size() + field.value.size() + Headers::kFieldOverheadBytes;
  // Counted before anything is stored: a reference of one byte to the peer's table may stand for kilobytes.
  stream.rules_.count(bytes);
  const bool too_large = stream.rules_.fields() > options_.max_header_fields ||
                         stream.rules_.bytes() > options_.max_header_list_bytes ||
                         field.name.size() > Headers::kMaxNameBytes;
  if (too_large && side_ == Side::kServer && !stream.head_done_) {
    const bool too_many = stream.rules_.fields() > options_.max_header_fields;
    stream.refusal_ = limit_error(too_many ? "max_header_fields" : "max_header_list_bytes", 431,
                                  "the head is larger than {} bytes or {} fields", options_.max_header_list_bytes,
                                  options_.max_header_fields);
    stream.head_.headers.clear();
    return;
  }
  if (too_large || used_bytes_ + bytes > options_.max_connection_bytes) {
    events_.on_limit(too_large ? "max_header_list_bytes" : "max_connection_bytes");
    return fault(stream, Http2Error::kEnhanceYourCalm);
  }
  charge(stream, bytes);
  store_field(stream, field);
}

void Http2Session::store_field(Http2Stream& stream, const internal::HpackField& field) {
  using Kind = internal::Http2MessageRules::Kind;
  switch (stream.rules_.check(field.name, field.value, field.is_static, field.note)) {
    case Kind::kField:
      (stream.head_done_ ? stream.trailers_ : stream.head_.headers).add_validated(field.name, field.value);
      return;
    case Kind::kMethod:
      stream.head_.method = field.value;
      return;
    case Kind::kScheme:
      stream.head_.scheme = field.value;
      return;
    case Kind::kPath:
      stream.head_.target = field.value;
      return;
    case Kind::kAuthority:
      stream.head_.authority = field.value;
      return;
    case Kind::kStatus:
      stream.status_ = 0;
      for (const char digit : field.value) stream.status_ = stream.status_ * 10 + (digit - '0');
      return;
    case Kind::kMalformed:
      return fault(stream, Http2Error::kProtocolError);
  }
}

void Http2Session::finish_block(Http2Stream& stream, bool ends_stream) {
  if (stream.head_done_) {
    // Trailers: nothing may follow (RFC 9113 section 8.1).
    return ends_stream ? finish_message(stream) : fault(stream, Http2Error::kProtocolError);
  }
  if (side_ == Side::kServer) {
    if (!stream.refusal_ && !stream.rules_.is_complete_request()) return fault(stream, Http2Error::kProtocolError);
  } else {
    if (stream.status_ == 0) return fault(stream, Http2Error::kProtocolError);
    if (stream.status_ < 200) {
      if (ends_stream) return fault(stream, Http2Error::kProtocolError);
      stream.head_.headers.clear();
      stream.status_ = 0;
      return;
    }
    if (stream.head_.method == "HEAD" || stream.status_ == 204 || stream.status_ == 304) stream.rules_.expect_no_body();
  }
  if (ends_stream && !stream.refusal_ && !stream.rules_.is_whole_body()) {
    return fault(stream, Http2Error::kProtocolError);
  }
  stream.remote_ended_ = ends_stream;
  finish_head(stream);
  if (ends_stream && !stream.reset_) finish_message(stream);
}

void Http2Session::finish_head(Http2Stream& stream) {
  stream.head_done_ = true;
  if (side_ == Side::kServer) {
    stream.head_.version = Version::kHttp2;
    if (!stream.refusal_) {
      join_cookies(stream.head_.headers);
      stream.refusal_ = find_refusal(stream.head_);
      stream.expects_continue_ =
          !stream.remote_ended_ &&
          internal::equals_ignoring_case(stream.head_.headers.get("expect").value_or(""), "100-continue");
    }
  }
  events_.on_head(stream);
}

void Http2Session::finish_message(Http2Stream& stream) {
  if (!stream.refusal_ && !stream.rules_.is_whole_body()) return fault(stream, Http2Error::kProtocolError);
  stream.remote_ended_ = true;
  if (!stream.refusal_) events_.on_end(stream);
  if (stream.end_sent_) close_stream(stream.id_, Http2Error::kNoError);
}

}  // namespace skerry::http
