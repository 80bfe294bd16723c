// SPDX-License-Identifier: Apache-2.0
//
// What comes in: bytes to frames, frames to events (header blocks in http2_blocks.cc). Faults of a stream reset it and
// are counted; faults of the connection end it (RFC 9113 section 5.4).
#include <algorithm>
#include <limits>
#include <utility>

#include "skerry/http/http2/session.h"

namespace skerry::http {

using internal::FrameHeader;
using internal::FrameType;
using internal::kFrameHeaderBytes;

namespace {

constexpr std::size_t kSettingBytes = 6;
constexpr std::size_t kPingBytes = 8;
constexpr std::size_t kMinGoawayBytes = 8;

}  // namespace

Result<> Http2Session::receive(std::string_view bytes, TimePoint now) {
  now_ = now;
  while (!terminated_ && !bytes.empty()) {
    const std::size_t taken = take_some(bytes);
    bytes.remove_prefix(taken);
  }
  if (!failure_ && pending_frames_ > options_.max_queued_frames) {
    exceed("max_queued_frames", "the peer does not read what it asks for");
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
  // A frame that came in pieces, or its header did: put together, as far as it is needed at once.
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
    fail_with(Http2Error::kProtocolError, "it does not begin as HTTP/2 does");
  }
  preface_taken_ += size;
  if (preface_taken_ == internal::kClientPreface.size()) expects_ = Expects::kSettings;
  return size;
}

// What has to be there before the frame is looked at: all of it, but of DATA only what stands before the payload.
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
  if (header.length > internal::kMaxFrameBytes) return fail_with(Http2Error::kFrameSizeError, "a frame is too large");
  if (expects_ == Expects::kSettings) {
    if (header.type != FrameType::kSettings || header.has(internal::kAckFlag)) {
      return fail_with(Http2Error::kProtocolError, "the first frame is not SETTINGS");
    }
    expects_ = Expects::kFrame;
  }
  const bool continues = header.type == FrameType::kContinuation;
  if (continues != (block_stream_ != 0) || (continues && header.stream != block_stream_)) {
    return fail_with(Http2Error::kProtocolError, "a header block is not in one piece");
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
      return fail_with(Http2Error::kProtocolError, "a stream was pushed");
    case FrameType::kPing:
      return on_ping_frame(header, payload);
    case FrameType::kGoaway:
      return on_goaway_frame(header, payload);
    case FrameType::kWindowUpdate:
      return on_window_update(header, payload);
    default:
      // RFC 9113 section 5.5: frames of unknown types are nothing.
      return;
  }
}

bool Http2Session::is_idle(std::int32_t id) const {
  const bool is_odd = (id & 1) != 0;
  // No stream is pushed, so only clients open any.
  if (!is_odd) return true;
  return side_ == Side::kServer ? id > last_peer_stream_ : id >= next_stream_;
}

void Http2Session::expect_late_frame(std::int32_t id) {
  // What was opened after the last GOAWAY was never looked at.
  if (goaway_sent_ || reset_streams_.may_contain(id)) return;
  fail_with(Http2Error::kStreamClosed, "a frame for a stream that was closed");
}

void Http2Session::begin_data(const FrameHeader& header, std::string_view padding_size) {
  if (is_idle(header.stream)) return fail_with(Http2Error::kProtocolError, "DATA for a stream that is not open");
  std::size_t padding = 0;
  if (header.has(internal::kPaddedFlag)) {
    padding = padding_size.empty() ? header.length + 1 : 1 + internal::read_number(padding_size, 0, 1);
    if (padding > header.length) return fail_with(Http2Error::kProtocolError, "a frame is all padding");
  }
  if (header.length == 0 && !header.has(internal::kEndStreamFlag)) count_glitch();
  received_window_ += static_cast<std::int64_t>(header.length);
  if (received_window_ > connection_window_) {
    return fail_with(Http2Error::kFlowControlError, "more DATA than the connection's window");
  }
  Http2Stream* stream = find_live(header.stream);
  if (stream == nullptr) {
    expect_late_frame(header.stream);
    if (failure_) return;
  } else {
    stream->received_window_ += static_cast<std::int64_t>(header.length);
    if (stream->remote_ended_) {
      fault(*stream, Http2Error::kStreamClosed);
    } else if (!stream->head_done_) {
      fault(*stream, Http2Error::kProtocolError);
    } else if (stream->received_window_ > stream_window()) {
      fault(*stream, Http2Error::kFlowControlError);
    } else {
      return_window(*stream, padding);
    }
  }
  consume_connection(padding);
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
  uncredited_ += data.size();
  if (stream == nullptr || stream->reset_) return credit_connection();
  stream->unconsumed_ += data.size();
  unread_bytes_ += data.size();
  credit_connection();
  if (stream->refusal_) return consume(*stream, data.size());
  events_.on_data(*stream, data);
}

void Http2Session::end_data() {
  expects_ = Expects::kFrame;
  if (!data_.has(internal::kEndStreamFlag)) return;
  if (Http2Stream* stream = find_live(data_.stream)) finish_message(*stream);
}

void Http2Session::on_priority(const FrameHeader& header, std::string_view payload) {
  if (header.stream == 0) return fail_with(Http2Error::kProtocolError, "PRIORITY of no stream");
  if (payload.size() != internal::kPriorityBytes)
    return fail_with(Http2Error::kFrameSizeError, "PRIORITY of a wrong size");
  // Deprecated by RFC 9113 section 5.3.2: it is checked and no more.
  if (internal::read_stream_id(payload, 0) == header.stream) {
    fail_with(Http2Error::kProtocolError, "a stream depends on itself");
  }
}

void Http2Session::on_reset_frame(const FrameHeader& header, std::string_view payload) {
  if (payload.size() != 4) return fail_with(Http2Error::kFrameSizeError, "RST_STREAM of a wrong size");
  if (is_idle(header.stream)) return fail_with(Http2Error::kProtocolError, "RST_STREAM of a stream that is not open");
  Http2Stream* stream = find(header.stream);
  if (stream == nullptr) return;
  count_reset(*stream);
  close_stream(header.stream, static_cast<Http2Error>(internal::read_number(payload, 0, 4)));
}

void Http2Session::on_settings_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "SETTINGS of a stream");
  if (header.has(internal::kAckFlag)) {
    if (!payload.empty()) return fail_with(Http2Error::kFrameSizeError, "SETTINGS of a wrong size");
    settings_acknowledged_ = true;
    return;
  }
  if (payload.size() % kSettingBytes != 0) return fail_with(Http2Error::kFrameSizeError, "SETTINGS of a wrong size");
  if (payload.size() / kSettingBytes > options_.max_settings_entries) {
    return exceed("max_settings_entries", "too many SETTINGS");
  }
  if (!std::exchange(settings_received_, true)) peer_max_streams_ = std::numeric_limits<std::uint32_t>::max();
  for (; !payload.empty(); payload.remove_prefix(kSettingBytes)) {
    take_setting(static_cast<internal::Setting>(internal::read_number(payload, 0, 2)),
                 internal::read_number(payload, 2, 4));
    if (failure_) return;
  }
  internal::append_frame_header(pending_, {.type = FrameType::kSettings, .flags = internal::kAckFlag});
  ++pending_frames_;
  count_acknowledgement();
  events_.on_settings();
}

void Http2Session::take_setting(internal::Setting setting, std::uint32_t value) {
  switch (setting) {
    case internal::Setting::kHeaderTableSize:
      return encoder_.set_max_table_bytes(value);
    case internal::Setting::kEnablePush:
      if (value > (side_ == Side::kServer ? 1U : 0U)) fail_with(Http2Error::kProtocolError, "a wrong SETTINGS value");
      return;
    case internal::Setting::kMaxConcurrentStreams:
      peer_max_streams_ = value;
      return;
    case internal::Setting::kInitialWindowSize:
      return set_peer_stream_window(value);
    case internal::Setting::kMaxFrameSize:
      // Frames of this side are never larger than the least that a peer must take.
      if (value < internal::kMaxFrameBytes || value > internal::kMaxFrameLimit) {
        fail_with(Http2Error::kProtocolError, "a wrong SETTINGS value");
      }
      return;
    default:
      return;
  }
}

void Http2Session::on_ping_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "PING of a stream");
  if (payload.size() != kPingBytes) return fail_with(Http2Error::kFrameSizeError, "PING of a wrong size");
  if (header.has(internal::kAckFlag)) return events_.on_ping_acknowledged();
  queue_ping(internal::kAckFlag, payload);
  count_acknowledgement();
}

void Http2Session::on_goaway_frame(const FrameHeader& header, std::string_view payload) {
  if (header.stream != 0) return fail_with(Http2Error::kProtocolError, "GOAWAY of a stream");
  if (payload.size() < kMinGoawayBytes) return fail_with(Http2Error::kFrameSizeError, "GOAWAY of a wrong size");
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
  if (payload.size() != 4) return fail_with(Http2Error::kFrameSizeError, "WINDOW_UPDATE of a wrong size");
  const std::int64_t increment = internal::read_stream_id(payload, 0);
  if (header.stream == 0) {
    if (increment == 0) return fail_with(Http2Error::kProtocolError, "a window of nothing");
    send_window_ += increment;
    if (send_window_ > internal::kMaxWindowBytes) fail_with(Http2Error::kFlowControlError, "too large a window");
    return;
  }
  if (is_idle(header.stream))
    return fail_with(Http2Error::kProtocolError, "WINDOW_UPDATE of a stream that is not open");
  Http2Stream* stream = find_live(header.stream);
  if (stream == nullptr) {
    if (increment > 0 || reset_streams_.may_contain(header.stream)) return;
    return fail_with(Http2Error::kProtocolError, "a window of nothing");
  }
  if (increment == 0) return fault(*stream, Http2Error::kProtocolError);
  stream->send_window_ += increment;
  if (stream->send_window_ > internal::kMaxWindowBytes) return fault(*stream, Http2Error::kFlowControlError);
  update_ready(*stream);
}

}  // namespace skerry::http
