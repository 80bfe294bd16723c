// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/session.h"

#include <algorithm>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/transport/request_target.h"
#include "skerry/http/uri.h"

namespace skerry::http {
namespace {

/// The payload of our PINGs: the peer sends it back, and nobody looks at it.
constexpr std::string_view kPingPayload("\0\0\0\0\0\0\0\0", 8);

bool is_final_status(int status) { return status >= 200 && status <= 599; }

}  // namespace

RequestHead Http2Stream::take_request() { return std::move(head_); }

ResponseHead Http2Stream::take_response() {
  return {.status = status_, .headers = std::move(head_.headers), .version = Version::kHttp2};
}

Http2Session::Http2Session(Side side, const Http2Options& options, Http2Events& events)
    : side_(side),
      options_(options),
      events_(events),
      expects_(side == Side::kServer ? Expects::kPreface : Expects::kSettings),
      connection_window_(std::max<std::int64_t>(internal::kDefaultWindowBytes, options.connection_window_bytes)),
      reset_bucket_(options.resets.burst, options.resets.per_second),
      glitch_bucket_(options.glitches.burst, options.glitches.per_second) {
  if (side == Side::kClient) pending_ = internal::kClientPreface;
  queue_settings();
}

Http2Session::~Http2Session() = default;

bool Http2Session::tick(TimePoint now) {
  now_ = now;
  bool any_waits = false;
  const bool is_full = side_ == Side::kServer && used_bytes_ > options_.max_connection_bytes;
  const auto patience = is_full ? options_.stall_timeout / kPatienceWhenFull : options_.stall_timeout;
  std::vector<Http2Stream*> stalled;
  for (const auto& [id, stream] : streams_) {
    if (stream->reset_) continue;
    const bool waits = stream->queued_bytes() > 0 || (side_ == Side::kServer && !stream->head_done_);
    if (!waits) {
      stream->stalled_since_ = {};
    } else if (stream->stalled_since_ == TimePoint()) {
      stream->stalled_since_ = now;
      stream->taken_while_stalled_ = 0;
    } else if (now - stream->stalled_since_ > patience) {
      stalled.push_back(stream.get());
    }
    any_waits = any_waits || waits;
  }
  for (Http2Stream* stream : stalled) {
    events_.on_limit(is_full ? "max_connection_bytes" : "stall_timeout");
    fault(*stream, Http2Error::kCancel);
  }
  return any_waits;
}

bool Http2Session::finished() const {
  if (!pending_.empty() || !resets_.empty()) return false;
  if (terminated_) return true;
  return streams_.empty() && (goaway_sent_ || goaway_received_);
}

Result<> Http2Session::submit_response(Http2Stream& stream, const ResponseHead& head, bool end,
                                       std::optional<std::uint64_t> content_length) {
  SKERRY_CHECK(!stream.head_sent_, "a request is answered once");
  if (!is_final_status(head.status)) {
    return fail(Error::invalid_argument("a response cannot have the status {}", head.status));
  }
  if (head.headers.list_size_bytes() > kMaxSentHeaderBytes) {
    return fail(Error::invalid_argument("a response cannot have more than {} bytes of headers", kMaxSentHeaderBytes));
  }
  stream.ended_in_head_ = end;
  stream.head_sent_ = true;
  if (!stream.reset_) encode_response(stream, head, content_length);
  return {};
}

Result<> Http2Session::respond(Http2Stream& stream, const ResponseHead& head, std::string body, Headers trailers,
                               std::optional<std::uint64_t> content_length) {
  const bool only_head = body.empty() && trailers.empty();
  if (Result<> submitted = submit_response(stream, head, only_head, content_length); !submitted) return submitted;
  used_bytes_ += body.size();
  stream.queue_ = std::move(body);
  end(stream, std::move(trailers));
  return {};
}

Result<> Http2Session::begin_response(Http2Stream& stream, const ResponseHead& head,
                                      std::optional<std::uint64_t> content_length) {
  return submit_response(stream, head, false, content_length);
}

void Http2Session::send_continue(Http2Stream& stream) {
  stream.expects_continue_ = false;
  if (!stream.head_sent_ && !stream.reset_) encode_interim(stream, "100");
}

Result<Http2Stream*> Http2Session::request(const RequestHead& head, bool end) {
  const bool target_ok = head.target == "*" ? head.method == "OPTIONS" : head.target.starts_with('/');
  if (!internal::is_token(head.method) || !target_ok || !internal::has_only_target_characters(head.target) ||
      !is_valid_authority(head.authority)) {
    return fail(Error::invalid_argument("invalid method, target or host of a request"));
  }
  if (head.headers.list_size_bytes() > kMaxSentHeaderBytes) {
    return fail(Error::invalid_argument("a request cannot have more than {} bytes of headers", kMaxSentHeaderBytes));
  }
  if (available_streams() == 0) {
    return fail(mark_retry_safe(Error::unavailable("the connection takes no more requests")));
  }
  Http2Stream& stream = add_stream(next_stream_);
  next_stream_ += 2;
  stream.head_ = head;
  const std::optional<std::string_view> length = head.headers.get("content-length");
  stream.sends_length_ = length && !end && internal::parse_content_length(*length);
  stream.unsent_ = true;
  stream.ended_in_head_ = end;
  stream.local_ended_ = end;
  unsent_.push_back(stream.id_);
  return &stream;
}

std::size_t Http2Session::available_streams() const {
  if (terminated_ || goaway_received_ || goaway_sent_) return 0;
  const auto ids = static_cast<std::size_t>((internal::kMaxStreamId - next_stream_) / 2);
  return peer_max_streams_ > streams_.size() ? std::min(peer_max_streams_ - streams_.size(), ids) : 0;
}

void Http2Session::write(Http2Stream& stream, std::string data) {
  if (stream.local_ended_ || stream.reset_ || data.empty()) return;
  used_bytes_ += data.size();
  if (stream.queued_bytes() == 0) {
    stream.queue_ = std::move(data);
    stream.queue_start_ = 0;
  } else {
    stream.queue_.append(data);
  }
  update_ready(stream);
}

void Http2Session::end(Http2Stream& stream, Headers trailers) {
  if (stream.local_ended_) return;
  stream.local_ended_ = true;
  stream.outgoing_trailers_ = std::move(trailers);
  if (stream.outgoing_trailers_.list_size_bytes() > kMaxSentHeaderBytes) {
    return reset(stream, Http2Error::kInternalError);
  }
  update_ready(stream);
}

void Http2Session::reset(Http2Stream& stream, Http2Error code) {
  if (std::exchange(stream.reset_, true)) return;
  remove_ready(stream);
  resets_.emplace_back(stream.id_, code);
  // The peer knows nothing yet of a request whose head was not sent.
  if (!stream.unsent_) queue_reset(stream.id_, code);
}

void Http2Session::consume(Http2Stream& stream, std::size_t bytes) {
  bytes = std::min(bytes, stream.unconsumed_);
  if (bytes == 0) return;
  stream.unconsumed_ -= bytes;
  unread_bytes_ -= bytes;
  credit_connection();
  // A stream whose peer has ended needs no window any more.
  if (!stream.remote_ended_ && !stream.reset_) return_window(stream, bytes);
}

void Http2Session::ping() { queue_ping(0, kPingPayload); }

void Http2Session::begin_shutdown() {
  if (terminated_) return;
  queue_goaway(internal::kMaxStreamId, Http2Error::kNoError);
  ping();
}

void Http2Session::finish_shutdown() {
  if (terminated_) return;
  goaway_sent_ = true;
  queue_goaway(last_processed_stream_, Http2Error::kNoError);
}

void Http2Session::terminate(Http2Error code) {
  if (std::exchange(terminated_, true)) return;
  queue_goaway(last_processed_stream_, code);
}

Http2Stream* Http2Session::find(std::int32_t id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : found->second.get();
}

Http2Stream* Http2Session::find_live(std::int32_t id) {
  Http2Stream* stream = find(id);
  return stream == nullptr || stream->reset_ ? nullptr : stream;
}

Http2Stream& Http2Session::add_stream(std::int32_t id) {
  auto stream = std::make_unique<Http2Stream>();
  stream->id_ = id;
  stream->send_window_ = peer_stream_window_;
  return *streams_.emplace(id, std::move(stream)).first->second;
}

void Http2Session::charge(Http2Stream& stream, std::size_t bytes) {
  stream.charged_bytes_ += bytes;
  used_bytes_ += bytes;
}

void Http2Session::close_stream(std::int32_t id, Http2Error code) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  // Out of the map first: the owner may look at open_streams, or open another stream.
  const std::unique_ptr<Http2Stream> stream = std::move(found->second);
  streams_.erase(found);
  remove_ready(*stream);
  used_bytes_ -= stream->charged_bytes_ + stream->queued_bytes();
  unread_bytes_ -= stream->unconsumed_;
  credit_connection();
  events_.on_stream_closed(*stream, code);
}

// RFC 9113 section 6.9.2: it counts for the open streams too, whose windows may thereby fall below zero.
void Http2Session::set_peer_stream_window(std::uint32_t bytes) {
  if (bytes > internal::kMaxWindowBytes) return fail_with(Http2Error::kFlowControlError, "too large a window");
  const std::int64_t difference = static_cast<std::int64_t>(bytes) - std::exchange(peer_stream_window_, bytes);
  if (difference == 0 || streams_.empty()) return;
  // A few bytes of a client cost a look at each stream.
  if (side_ == Side::kServer) count_glitch();
  for (const auto& [id, stream] : streams_) {
    stream->send_window_ += difference;
    if (stream->send_window_ > internal::kMaxWindowBytes) {
      return fail_with(Http2Error::kFlowControlError, "too large a window");
    }
    update_ready(*stream);
  }
}

// Until the peer has acknowledged our SETTINGS it may count on the default.
std::int64_t Http2Session::stream_window() const {
  const std::int64_t window = options_.stream_window_bytes;
  return settings_acknowledged_ ? window : std::max(window, internal::kDefaultWindowBytes);
}

void Http2Session::fail_with(Http2Error code, std::string_view reason) {
  if (failure_) return;
  failure_ = Error::unavailable("the HTTP/2 connection failed: {}", reason);
  terminate(code);
}

void Http2Session::exceed(std::string_view limit, std::string_view reason) {
  if (!failure_) events_.on_limit(limit);
  fail_with(Http2Error::kEnhanceYourCalm, reason);
}

void Http2Session::fault(Http2Stream& stream, Http2Error code) {
  reset(stream, code);
  count_glitch();
}

void Http2Session::count_glitch() {
  ++glitch_count_;
  if (!glitch_bucket_.take(now_)) exceed("glitches", "too many faults of the peer");
}

void Http2Session::count_reset(const Http2Stream& stream) {
  if (side_ != Side::kServer) return;
  if (!stream.head_sent_) ++early_reset_count_;
  const double limit = options_.max_early_reset_ratio * static_cast<double>(request_count_);
  const bool too_early =
      request_count_ > options_.early_reset_minimum && static_cast<double>(early_reset_count_) > limit;
  if (!reset_bucket_.take(now_)) return exceed("resets", "too many streams were reset");
  if (too_early) exceed("max_early_reset_ratio", "too many streams were reset before their response");
}

}  // namespace skerry::http
