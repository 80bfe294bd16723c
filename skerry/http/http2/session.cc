// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/session.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/limit.h"
#include "skerry/http/transport/request_target.h"
#include "skerry/http/uri.h"

namespace skerry::http {

using internal::FrameHeader;
using internal::FrameType;
using internal::kFrameHeaderBytes;

namespace {

/// The payload of our PINGs. The echoed copy is not checked.
constexpr std::string_view kPingPayload("\0\0\0\0\0\0\0\0", 8);

bool is_final_status(int status) { return status >= 200 && status <= 599; }

constexpr std::size_t kSettingBytes = 6;
constexpr std::size_t kPingBytes = 8;
constexpr std::size_t kMinGoawayBytes = 8;

/// A stream's queue is compacted when the already sent prefix exceeds this.
constexpr std::size_t kMaxSentPrefixBytes = 64 * 1024;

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
      receive_window_(options.connection_window_bytes, options.max_connection_bytes),
      reset_bucket_(options.resets.burst, options.resets.per_second),
      glitch_bucket_(options.glitches.burst, options.glitches.per_second) {
  frames_.add_preface(side == Side::kServer, options_);
}

Http2Session::~Http2Session() = default;

bool Http2Session::tick(TimePoint now) {
  now_ = now;
  while (!late_resets_.empty() && late_resets_.front().second <= now) {
    frames_.add_reset(late_resets_.front().first, Http2Error::kNoError);
    late_resets_.erase(late_resets_.begin());
  }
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
  if (!frames_.empty() || !resets_.empty()) return false;
  if (terminated_) return true;
  return streams_.empty() && (goaway_sent_ || goaway_received_);
}

Result<> Http2Session::submit_response(Http2Stream& stream, const ResponseHead& head, bool end,
                                       std::optional<std::uint64_t> content_length) {
  SKERRY_CHECK(!stream.head_sent_, "a response was already sent for this request");
  if (!is_final_status(head.status)) {
    return fail(Error::invalid_argument("invalid response status {}; expected 200 to 599", head.status));
  }
  if (head.headers.list_size_bytes() > kMaxSentHeaderBytes) {
    return fail(Error::invalid_argument("the response headers exceed {} bytes", kMaxSentHeaderBytes));
  }
  stream.status_ = head.status;
  stream.ended_in_head_ = end;
  stream.head_sent_ = true;
  if (!stream.reset_) frames_.add_response(stream.id_, head, end, content_length);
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

void Http2Session::send_interim(Http2Stream& stream, const ResponseHead& head) {
  if (!stream.head_sent_ && !stream.reset_) frames_.add_response(stream.id_, head, false, std::nullopt);
}

void Http2Session::send_continue(Http2Stream& stream) {
  stream.expects_continue_ = false;
  send_interim(stream, {.status = 100});
}

Http2Session::TimePoint Http2Session::next_late_reset(TimePoint now) {
  for (auto& [id, due] : late_resets_) due = std::min(due, now + kRefusalGrace);
  return late_resets_.empty() ? TimePoint::max() : late_resets_.front().second;
}

void Http2Session::forget_late_reset(std::int32_t id) {
  // curl 7 notices that its own END_STREAM has closed the stream only when another frame arrives.
  if (std::erase_if(late_resets_, [id](const auto& late) { return late.first == id; }) > 0)
    frames_.add_ping(0, kPingPayload);
}

Result<Http2Stream*> Http2Session::request(const RequestHead& head, bool end) {
  const bool target_ok = head.target == "*" ? head.method == "OPTIONS" : head.target.starts_with('/');
  if (!internal::is_token(head.method) || !target_ok || !internal::has_only_target_characters(head.target) ||
      !is_valid_authority(head.authority)) {
    return fail(Error::invalid_argument("invalid request method, target or host"));
  }
  if (head.headers.list_size_bytes() > kMaxSentHeaderBytes) {
    return fail(Error::invalid_argument("the request headers exceed {} bytes", kMaxSentHeaderBytes));
  }
  if (available_streams() == 0) {
    return fail(mark_retry_safe(Error::unavailable("the connection cannot accept more requests")));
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
  // The peer does not know a stream whose head was never sent.
  if (!stream.unsent_) queue_reset(stream.id_, code);
}

void Http2Session::consume(Http2Stream& stream, std::size_t bytes) {
  bytes = std::min(bytes, stream.unconsumed_);
  if (bytes == 0) return;
  stream.unconsumed_ -= bytes;
  credit_connection(receive_window_.consume(bytes));
  // No more window is needed once the peer has finished sending.
  if (!stream.remote_ended_ && !stream.reset_) credit_stream(stream, bytes);
}

void Http2Session::ping() { frames_.add_ping(0, kPingPayload); }

void Http2Session::begin_shutdown() {
  if (terminated_) return;
  frames_.add_goaway(internal::kMaxStreamId, Http2Error::kNoError);
  ping();
}

void Http2Session::finish_shutdown() {
  if (terminated_) return;
  goaway_sent_ = true;
  frames_.add_goaway(last_processed_stream_, Http2Error::kNoError);
}

void Http2Session::terminate(Http2Error code) {
  if (std::exchange(terminated_, true)) return;
  frames_.add_goaway(last_processed_stream_, code);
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
  stream->send_window_ = internal::SendWindow(peer_stream_window_);
  return *streams_.emplace(id, std::move(stream)).first->second;
}

void Http2Session::charge(Http2Stream& stream, std::size_t bytes) {
  stream.charged_bytes_ += bytes;
  used_bytes_ += bytes;
}

void Http2Session::close_stream(std::int32_t id, Http2Error code) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  // Erase the stream first: the callback may read open_streams or open another stream.
  const std::unique_ptr<Http2Stream> stream = std::move(found->second);
  streams_.erase(found);
  remove_ready(*stream);
  used_bytes_ -= stream->charged_bytes_ + stream->queued_bytes();
  credit_connection(receive_window_.consume(stream->unconsumed_));
  events_.on_stream_closed(*stream, code);
}

// The setting also applies to open streams, whose windows may become negative (RFC 9113 section 6.9.2).
void Http2Session::set_peer_stream_window(std::uint32_t bytes) {
  if (bytes > internal::kMaxWindowBytes)
    return fail_with(Http2Error::kFlowControlError, "flow control window overflow");
  const std::int64_t difference = static_cast<std::int64_t>(bytes) - std::exchange(peer_stream_window_, bytes);
  if (difference == 0 || streams_.empty()) return;
  // A few bytes from the client make the server visit every stream.
  if (side_ == Side::kServer) count_glitch();
  for (const auto& [id, stream] : streams_) {
    if (!stream->send_window_.adjust(difference)) {
      return fail_with(Http2Error::kFlowControlError, "flow control window overflow");
    }
    update_ready(*stream);
  }
}

// The peer may use the default window until it has acknowledged our SETTINGS.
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
  if (!glitch_bucket_.take(now_))
    exceed("glitches", "the peer caused too many stream errors or sent too many useless frames");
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

// Input: bytes to frames, frames to events. A stream error resets the stream and counts as a glitch; a connection
// error ends the connection (RFC 9113 section 5.4).

Result<> Http2Session::receive(std::string_view bytes, TimePoint now) {
  now_ = now;
  while (!terminated_ && !bytes.empty()) {
    const std::size_t taken = take_some(bytes);
    bytes.remove_prefix(taken);
  }
  if (!failure_ && frames_.frame_count() > options_.max_queued_frames) {
    exceed("max_queued_frames", "too many queued frames; the peer is not reading");
  }
  if (failure_) return fail(Error(*failure_));
  return {};
}

std::size_t Http2Session::take_some(std::string_view bytes) {
  if (expects_ == Expects::kPreface) return take_preface(bytes);
  if (expects_ == Expects::kData) return take_data(bytes);
  if (partial_.empty() && needed_bytes(bytes) <= bytes.size()) {
    const std::size_t size = needed_bytes(bytes);
    take_frame(bytes.substr(0, size));
    return size;
  }
  // Reassemble a frame, or its header, that is split across reads.
  const std::size_t size = std::min(needed_bytes(partial_) - partial_.size(), bytes.size());
  partial_.append(bytes.substr(0, size));
  if (needed_bytes(partial_) == partial_.size()) {
    const std::string frame = std::exchange(partial_, {});
    take_frame(frame);
  }
  return size;
}

std::size_t Http2Session::take_preface(std::string_view bytes) {
  const std::size_t size = std::min(bytes.size(), internal::kClientPreface.size() - preface_taken_);
  if (bytes.substr(0, size) != internal::kClientPreface.substr(preface_taken_, size)) {
    fail_with(Http2Error::kProtocolError, "invalid connection preface");
  }
  preface_taken_ += size;
  if (preface_taken_ == internal::kClientPreface.size()) expects_ = Expects::kSettings;
  return size;
}

// The bytes needed to start processing a frame: all of it, or for DATA only the part before the body bytes.
std::size_t Http2Session::needed_bytes(std::string_view bytes) {
  if (bytes.size() < kFrameHeaderBytes) return kFrameHeaderBytes;
  const FrameHeader header = internal::read_frame_header(bytes);
  if (header.length > internal::kMaxFrameBytes) return kFrameHeaderBytes;
  if (header.type != FrameType::kData) return kFrameHeaderBytes + header.length;
  return kFrameHeaderBytes + (header.has(internal::kPaddedFlag) && header.length > 0 ? 1 : 0);
}

void Http2Session::take_frame(std::string_view bytes) {
  const FrameHeader header = internal::read_frame_header(bytes);
  const std::string_view payload = bytes.substr(kFrameHeaderBytes);
  if (header.length > internal::kMaxFrameBytes) {
    // Any text looks like such a frame.
    const bool is_other_protocol = side_ == Side::kClient && expects_ == Expects::kSettings;
    return fail_with(Http2Error::kFrameSizeError,
                     is_other_protocol
                         ? "the server does not speak HTTP/2; if it speaks HTTP/1.1, set `protocol: http1` "
                           "on the gateway's route, or Protocol::kHttp1 in a client"
                         : "frame exceeds the maximum frame size");
  }
  if (expects_ == Expects::kSettings) {
    if (header.type != FrameType::kSettings || header.has(internal::kAckFlag)) {
      return fail_with(Http2Error::kProtocolError, "the first frame is not SETTINGS");
    }
    expects_ = Expects::kFrame;
  }
  const bool continues = header.type == FrameType::kContinuation;
  if (continues != (block_stream_ != 0) || (continues && header.stream != block_stream_)) {
    return fail_with(Http2Error::kProtocolError, "missing or unexpected CONTINUATION frame");
  }
  take_payload(header, payload);
}

void Http2Session::take_payload(const FrameHeader& header, std::string_view payload) {
  switch (header.type) {
    case FrameType::kData:
      return begin_data(header, payload);
    case FrameType::kHeaders:
      return on_headers_frame(header, payload);
    case FrameType::kContinuation:
      return on_continuation(header, payload);
    case FrameType::kPriority:
      return on_priority(header, payload);
    case FrameType::kResetStream:
      return on_reset_frame(header, payload);
    case FrameType::kSettings:
      return on_settings_frame(header, payload);
    case FrameType::kPushPromise:
      return fail_with(Http2Error::kProtocolError, "unexpected PUSH_PROMISE; server push is disabled");
    case FrameType::kPing:
      return on_ping_frame(header, payload);
    case FrameType::kGoaway:
      return on_goaway_frame(header, payload);
    case FrameType::kWindowUpdate:
      return on_window_update(header, payload);
    default:
      // Unknown frame types are ignored (RFC 9113 section 5.5).
      return;
  }
}

bool Http2Session::is_idle(std::int32_t id) const {
  const bool is_odd = (id & 1) != 0;
  // Server push is disabled, so only clients open streams.
  if (!is_odd) return true;
  return side_ == Side::kServer ? id > last_peer_stream_ : id >= next_stream_;
}

void Http2Session::expect_late_frame(std::int32_t id) {
  // After a deadline, grpc++ may send trailers on a stream that it has closed. That must not fail the other calls.
  if (side_ == Side::kClient) return;
  // Streams opened after the final GOAWAY were never processed.
  if (goaway_sent_ || reset_streams_.may_contain(id)) return;
  fail_with(Http2Error::kStreamClosed, "frame on a closed stream");
}

void Http2Session::begin_data(const FrameHeader& header, std::string_view padding_size) {
  if (is_idle(header.stream)) return fail_with(Http2Error::kProtocolError, "DATA frame on an idle stream");
  std::size_t padding = 0;
  if (header.has(internal::kPaddedFlag)) {
    padding = padding_size.empty() ? header.length + 1 : 1 + internal::read_number(padding_size, 0, 1);
    if (padding > header.length) return fail_with(Http2Error::kProtocolError, "invalid DATA frame padding");
  }
  if (header.length == 0 && !header.has(internal::kEndStreamFlag)) count_glitch();
  if (!receive_window_.receive(header.length)) {
    return fail_with(Http2Error::kFlowControlError, "DATA exceeds the connection's flow control window");
  }
  Http2Stream* stream = find_live(header.stream);
  if (stream == nullptr) {
    expect_late_frame(header.stream);
    if (failure_) return;
  } else {
    if (stream->remote_ended_) {
      fault(*stream, Http2Error::kStreamClosed);
    } else if (!stream->head_done_) {
      fault(*stream, Http2Error::kProtocolError);
    } else if (!stream->receive_window_.receive(header.length, stream_window())) {
      fault(*stream, Http2Error::kFlowControlError);
    } else {
      credit_stream(*stream, padding);
    }
  }
  credit_connection(receive_window_.skip_padding(padding));
  data_ = header;
  padding_left_ = padding > 0 ? padding - 1 : 0;
  data_left_ = header.length - padding;
  expects_ = Expects::kData;
  if (data_left_ + padding_left_ == 0) end_data();
}

std::size_t Http2Session::take_data(std::string_view bytes) {
  const std::string_view data = bytes.substr(0, data_left_);
  data_left_ -= data.size();
  if (!data.empty()) take_body(data);
  const std::size_t padding = std::min(padding_left_, bytes.size() - data.size());
  padding_left_ -= padding;
  if (data_left_ + padding_left_ == 0) end_data();
  return data.size() + padding;
}

void Http2Session::take_body(std::string_view data) {
  Http2Stream* stream = find_live(data_.stream);
  if (stream != nullptr && !stream->rules_.take_body(data.size())) fault(*stream, Http2Error::kProtocolError);
  if (stream == nullptr || stream->reset_) return credit_connection(receive_window_.discard(data.size()));
  stream->unconsumed_ += data.size();
  credit_connection(receive_window_.buffer(data.size()));
  if (stream->refusal_) return consume(*stream, data.size());
  events_.on_data(*stream, data);
}

void Http2Session::end_data() {
  expects_ = Expects::kFrame;
  if (!data_.has(internal::kEndStreamFlag)) return;
  if (Http2Stream* stream = find_live(data_.stream)) return finish_message(*stream);
  forget_late_reset(data_.stream);
}

void Http2Session::on_priority(const FrameHeader& header, std::string_view payload) {
  if (header.stream == 0) return fail_with(Http2Error::kProtocolError, "PRIORITY frame on stream 0");
  if (payload.size() != internal::kPriorityBytes)
    return fail_with(Http2Error::kFrameSizeError, "invalid PRIORITY frame size");
  // Deprecated by RFC 9113 section 5.3.2: validated, then ignored.
  if (internal::read_stream_id(payload, 0) == header.stream) {
    fail_with(Http2Error::kProtocolError, "a stream depends on itself");
  }
}

void Http2Session::on_reset_frame(const FrameHeader& header, std::string_view payload) {
  if (payload.size() != 4) return fail_with(Http2Error::kFrameSizeError, "invalid RST_STREAM frame size");
  if (is_idle(header.stream)) return fail_with(Http2Error::kProtocolError, "RST_STREAM frame on an idle stream");
  Http2Stream* stream = find(header.stream);
  if (stream == nullptr) return forget_late_reset(header.stream);
  count_reset(*stream);
  close_stream(header.stream, static_cast<Http2Error>(internal::read_number(payload, 0, 4)));
}

void Http2Session::on_settings_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "SETTINGS frame with a nonzero stream ID");
  if (header.has(internal::kAckFlag)) {
    if (!payload.empty()) return fail_with(Http2Error::kFrameSizeError, "invalid SETTINGS frame size");
    settings_acknowledged_ = true;
    return;
  }
  if (payload.size() % kSettingBytes != 0) return fail_with(Http2Error::kFrameSizeError, "invalid SETTINGS frame size");
  if (payload.size() / kSettingBytes > options_.max_settings_entries) {
    return exceed("max_settings_entries", "too many SETTINGS entries");
  }
  if (!std::exchange(settings_received_, true)) peer_max_streams_ = std::numeric_limits<std::uint32_t>::max();
  for (; !payload.empty(); payload.remove_prefix(kSettingBytes)) {
    take_setting(static_cast<internal::Setting>(internal::read_number(payload, 0, 2)),
                 internal::read_number(payload, 2, 4));
    if (failure_) return;
  }
  frames_.add_settings_acknowledgement();
  count_acknowledgement();
  events_.on_settings();
}

void Http2Session::take_setting(internal::Setting setting, std::uint32_t value) {
  switch (setting) {
    case internal::Setting::kHeaderTableSize:
      return frames_.set_max_table_bytes(value);
    case internal::Setting::kEnablePush:
      if (value > (side_ == Side::kServer ? 1U : 0U)) fail_with(Http2Error::kProtocolError, "invalid SETTINGS value");
      return;
    case internal::Setting::kMaxConcurrentStreams:
      peer_max_streams_ = value;
      return;
    case internal::Setting::kInitialWindowSize:
      return set_peer_stream_window(value);
    case internal::Setting::kMaxFrameSize:
      // This side never sends frames larger than the minimum that every peer must accept.
      if (value < internal::kMaxFrameBytes || value > internal::kMaxFrameLimit) {
        fail_with(Http2Error::kProtocolError, "invalid SETTINGS value");
      }
      return;
    default:
      return;
  }
}

void Http2Session::on_ping_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "PING frame with a nonzero stream ID");
  if (payload.size() != kPingBytes) return fail_with(Http2Error::kFrameSizeError, "invalid PING frame size");
  if (header.has(internal::kAckFlag)) return events_.on_ping_acknowledged();
  frames_.add_ping(internal::kAckFlag, payload);
  count_acknowledgement();
}

void Http2Session::on_goaway_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "GOAWAY frame with a nonzero stream ID");
  if (payload.size() < kMinGoawayBytes) return fail_with(Http2Error::kFrameSizeError, "invalid GOAWAY frame size");
  const std::int32_t last = internal::read_stream_id(payload, 0);
  goaway_received_ = true;
  events_.on_goaway(last, static_cast<Http2Error>(internal::read_number(payload, 4, 4)));
  if (side_ == Side::kServer) return;
  std::vector<std::int32_t> refused;
  for (const auto& [id, stream] : streams_) {
    if (id > last || stream->unsent_) refused.push_back(id);
  }
  std::ranges::sort(refused);
  for (const std::int32_t id : refused) close_stream(id, Http2Error::kRefusedStream);
}

void Http2Session::on_window_update(const FrameHeader& header, std::string_view payload) {
  if (payload.size() != 4) return fail_with(Http2Error::kFrameSizeError, "invalid WINDOW_UPDATE frame size");
  const std::int64_t increment = internal::read_stream_id(payload, 0);
  if (header.stream == 0) {
    if (increment == 0) return fail_with(Http2Error::kProtocolError, "WINDOW_UPDATE with an increment of 0");
    if (!send_window_.adjust(increment)) fail_with(Http2Error::kFlowControlError, "flow control window overflow");
    return;
  }
  if (is_idle(header.stream)) return fail_with(Http2Error::kProtocolError, "WINDOW_UPDATE frame on an idle stream");
  Http2Stream* stream = find_live(header.stream);
  if (stream == nullptr) {
    if (increment > 0 || reset_streams_.may_contain(header.stream)) return;
    return fail_with(Http2Error::kProtocolError, "WINDOW_UPDATE with an increment of 0");
  }
  if (increment == 0) return fault(*stream, Http2Error::kProtocolError);
  if (!stream->send_window_.adjust(increment)) return fault(*stream, Http2Error::kFlowControlError);
  update_ready(*stream);
}

// Received header blocks (RFC 9113 sections 4.3 and 8). Even an unwanted block is decoded, because later blocks depend
// on its changes to the HPACK table.

bool Http2Session::strip(const FrameHeader& header, std::string_view& payload) {
  std::size_t padding = 0;
  if (header.has(internal::kPaddedFlag) && !payload.empty()) {
    padding = internal::read_number(payload, 0, 1);
    payload.remove_prefix(1);
  }
  const std::size_t priority = header.has(internal::kPriorityFlag) ? internal::kPriorityBytes : 0;
  if (padding + priority > payload.size() || (header.has(internal::kPaddedFlag) && header.length == 0)) {
    fail_with(Http2Error::kProtocolError, "HEADERS frame too short for its padding or priority");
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

// Returns the block's stream, or null if the block is only decoded to update the HPACK table.
Http2Stream* Http2Session::stream_of_headers(const FrameHeader& header) {
  const bool is_new = side_ == Side::kServer && header.stream > last_peer_stream_;
  if ((header.stream & 1) == 0 || (!is_new && is_idle(header.stream))) {
    fail_with(Http2Error::kProtocolError, "HEADERS frame with an invalid stream ID");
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
  // Streams opened after the final GOAWAY are not processed (RFC 9113 section 6.8).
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
  // No legitimate encoder expands headers this much, so a larger block is rejected without decoding.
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
  if (step == Step::kError) return fail_with(Http2Error::kCompressionError, "HPACK decoding failed");
  if (stream != nullptr && !stream->reset_ && !failure_) finish_block(*stream, ends_stream);
}

void Http2Session::take_field(Http2Stream& stream, const internal::HpackField& field) {
  const std::size_t bytes = field.name.size() + field.value.size() + Headers::kFieldOverheadBytes;
  // Count before storing: a one-byte HPACK reference can expand to kilobytes.
  stream.rules_.count(bytes);
  const bool too_large = stream.rules_.fields() > options_.max_header_fields ||
                         stream.rules_.bytes() > options_.max_header_list_bytes ||
                         field.name.size() > Headers::kMaxNameBytes;
  if (too_large && side_ == Side::kServer && !stream.head_done_) {
    const bool too_many = stream.rules_.fields() > options_.max_header_fields;
    stream.refusal_ = limit_error(too_many ? "max_header_fields" : "max_header_list_bytes", 431,
                                  "the request headers exceed {} bytes or {} entries", options_.max_header_list_bytes,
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
    case Kind::kField: {
      Headers& fields = stream.head_done_ ? stream.trailers_ : stream.head_.headers;
      fields.add_validated(field.name, field.value);
      if (field.is_secret) internal::SecretFields::mark_last(fields);
      return;
    }
    case Kind::kMethod:
      stream.head_.method = field.value;
      return;
    case Kind::kScheme:
      stream.head_.scheme = field.value;
      return;
    case Kind::kPath:
      stream.head_.target = field.value;
      if (field.is_secret) internal::SecretFields::mark_target(stream.head_.headers);
      return;
    case Kind::kAuthority:
      stream.head_.authority = field.value;
      if (field.is_secret) internal::SecretFields::mark_target(stream.head_.headers);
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
      events_.on_interim(stream);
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
      internal::join_cookies(stream.head_.headers);
      stream.refusal_ = internal::find_refusal(stream.head_);
      stream.expects_continue_ =
          !stream.remote_ended_ &&
          internal::equals_ignoring_case(stream.head_.headers.get("expect").value_or(""), "100-continue");
    }
  }
  events_.on_head(stream);
}

void Http2Session::finish_message(Http2Stream& stream) {
  const bool is_short = !stream.refusal_ && !stream.rules_.is_whole_body();
  // curl cuts an upload short once it has the head of a refusal, and still wants the rest. The body never ends.
  const bool is_refused = side_ == Side::kServer && stream.status_ >= 300;
  if (is_short && !is_refused) return fault(stream, Http2Error::kProtocolError);
  stream.remote_ended_ = true;
  if (!stream.refusal_ && !is_short) events_.on_end(stream);
  if (stream.end_sent_) close_stream(stream.id_, Http2Error::kNoError);
}

// Output. Control frames and heads are queued in `frames_` immediately. DATA frames and trailers are only written by
// `produce`, as far as the send windows allow.

bool Http2Session::produce(std::string& output, std::size_t max_bytes) {
  const std::size_t limit = output.size() + max_bytes;
  for (;;) {
    close_reset_streams();
    send_unsent();
    frames_.flush(output);
    pending_acknowledgements_ = 0;
    Http2Stream* stream = next_sendable();
    if (stream == nullptr || output.size() > limit) return stream != nullptr;
    produce_stream(output, *stream);
  }
}

// While the connection's window is closed, a stream can only send the end of its message.
Http2Stream* Http2Session::next_sendable() {
  if (terminated_ || ready_ == nullptr || send_window_.is_open()) return terminated_ ? nullptr : ready_;
  Http2Stream* stream = ready_;
  do {
    if (stream->queued_bytes() == 0) return stream;
    stream = stream->next_ready_;
  } while (stream != ready_);
  return nullptr;
}

// Writes one DATA frame, followed by the trailers if it is the last.
void Http2Session::produce_stream(std::string& output, Http2Stream& stream) {
  const std::size_t window = std::min(send_window_.available_bytes(), stream.send_window_.available_bytes());
  const std::size_t queued = stream.queued_bytes();
  const std::size_t size = std::min({queued, internal::kMaxFrameBytes, window});
  const bool is_last = stream.local_ended_ && size == queued;
  const bool has_trailers = !stream.outgoing_trailers_.empty();
  const bool ends_with_data = is_last && !has_trailers && !stream.ended_in_head_;
  // Round robin: the next frame comes from another stream.
  ready_ = stream.next_ready_;
  if (size > 0 || ends_with_data) {
    internal::append_frame_header(output, {.length = size,
                                           .type = FrameType::kData,
                                           .flags = ends_with_data ? internal::kEndStreamFlag : std::uint8_t{0},
                                           .stream = stream.id_});
    output.append(stream.queue_, stream.queue_start_, size);
  }
  if (size > 0) take_from_queue(stream, size);
  if (is_last) {
    if (has_trailers) frames_.write_trailers(output, stream.id_, stream.outgoing_trailers_);
    return finish_sending(stream);
  }
  update_ready(stream);
  if (stream.queued_bytes() == 0) events_.on_drained(stream);
}

void Http2Session::take_from_queue(Http2Stream& stream, std::size_t size) {
  send_window_.send(size);
  stream.send_window_.send(size);
  stream.queue_start_ += size;
  stream.taken_while_stalled_ += size;
  if (stream.taken_while_stalled_ >= kMinTakenBytes || stream.queued_bytes() == 0) stream.stalled_since_ = {};
  used_bytes_ -= size;
  if (stream.queued_bytes() == 0) {
    stream.queue_.clear();
    stream.queue_start_ = 0;
  } else if (stream.queue_start_ > kMaxSentPrefixBytes) {
    stream.queue_.erase(0, stream.queue_start_);
    stream.queue_start_ = 0;
  }
}

void Http2Session::finish_sending(Http2Stream& stream) {
  stream.end_sent_ = true;
  remove_ready(stream);
  if (!stream.remote_ended_) {
    if (side_ == Side::kClient) return;
    // The response is complete, so the rest of the request is not needed (RFC 9113 section 8.1).
    if (stream.status_ >= 300 && late_resets_.size() < options_.max_concurrent_streams) {
      reset_streams_.add(stream.id_);
      late_resets_.emplace_back(stream.id_, TimePoint::max());
    } else {
      queue_reset(stream.id_, Http2Error::kNoError);
    }
  }
  close_stream(stream.id_, Http2Error::kNoError);
}

// Request heads are encoded at the end of the turn, so a request that is cancelled before then is never sent.
void Http2Session::send_unsent() {
  if (unsent_.empty() || terminated_) return;
  for (const std::int32_t id : std::exchange(unsent_, {})) {
    Http2Stream* stream = find(id);
    if (stream == nullptr) continue;
    frames_.add_request(id, stream->head_, stream->ended_in_head_, stream->sends_length_);
    stream->unsent_ = false;
    stream->head_sent_ = true;
    // The response headers are stored here next.
    stream->head_.headers = {};
    update_ready(*stream);
  }
}

void Http2Session::close_reset_streams() {
  while (!resets_.empty()) {
    for (const auto& [id, code] : std::exchange(resets_, {})) close_stream(id, code);
  }
}

void Http2Session::queue_reset(std::int32_t id, Http2Error code) {
  reset_streams_.add(id);
  frames_.add_reset(id, code);
}

void Http2Session::count_acknowledgement() {
  if (++pending_acknowledgements_ > options_.max_queued_acknowledgements) {
    exceed("max_queued_acknowledgements", "too many queued frames; the peer is not reading");
  }
}

void Http2Session::credit_stream(Http2Stream& stream, std::size_t bytes) {
  const internal::WindowUpdate update = stream.receive_window_.release(bytes, options_.stream_window_bytes);
  if (update) frames_.add_window_update(stream.id_, *update);
}

void Http2Session::credit_connection(internal::WindowUpdate update) {
  if (update) frames_.add_window_update(0, *update);
}

bool Http2Session::may_send(const Http2Stream& stream) {
  if (!stream.head_sent_ || stream.end_sent_ || stream.reset_) return false;
  return stream.queued_bytes() > 0 ? stream.send_window_.is_open() : stream.local_ended_;
}

void Http2Session::update_ready(Http2Stream& stream) {
  if (!may_send(stream)) return remove_ready(stream);
  if (stream.next_ready_ != nullptr) return;
  if (ready_ == nullptr) {
    ready_ = stream.next_ready_ = stream.previous_ready_ = &stream;
    return;
  }
  // Insert at the back of the ring.
  stream.next_ready_ = ready_;
  stream.previous_ready_ = ready_->previous_ready_;
  stream.previous_ready_->next_ready_ = &stream;
  ready_->previous_ready_ = &stream;
}

void Http2Session::remove_ready(Http2Stream& stream) {
  if (stream.next_ready_ == nullptr) return;
  stream.next_ready_->previous_ready_ = stream.previous_ready_;
  stream.previous_ready_->next_ready_ = stream.next_ready_;
  if (ready_ == &stream) ready_ = stream.next_ready_ == &stream ? nullptr : stream.next_ready_;
  stream.next_ready_ = stream.previous_ready_ = nullptr;
}

}  // namespace skerry::http
