// SPDX-License-Identifier: Apache-2.0
//
// What goes out. Frames other than DATA are written to `pending_` when they are decided on; DATA, and the trailers
// behind it, only when they are produced, as the peer's windows allow. Header blocks are encoded in the order in which
// they are sent, which the peer's table needs: `pending_` is always taken before a block is written behind it.
#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <utility>

#include "skerry/http/http2/session.h"

namespace skerry::http {

using internal::FrameType;
using internal::kFrameHeaderBytes;

namespace {

/// Sent bytes at the front of a stream's queue that are kept before the rest is moved down.
constexpr std::size_t kMaxSentPrefixBytes = 64 * 1024;
/// Room for frames that a connection keeps while it has none.
constexpr std::size_t kMaxKeptPendingBytes = 4096;

/// A number as text.
class Digits {
 public:
  explicit Digits(std::uint64_t number)
      : end_(std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr) {}
  std::string_view view() const { return {digits_.data(), end_}; }

 private:
  std::array<char, 20> digits_;
  const char* end_;
};

/// Writes a header block that `encode` appends, as HEADERS and, where it is long, CONTINUATION frames.
template <class F>
void append_headers(std::string& out, std::int32_t stream, bool ends_stream, F encode) {
  const std::size_t start = out.size();
  const std::uint8_t end_stream = ends_stream ? internal::kEndStreamFlag : std::uint8_t{0};
  internal::append_frame_header(out, {.type = FrameType::kHeaders,
                                      .flags = static_cast<std::uint8_t>(end_stream | internal::kEndHeadersFlag),
                                      .stream = stream});
  encode(out);
  const std::size_t size = out.size() - start - kFrameHeaderBytes;
  if (size <= internal::kMaxFrameBytes) {
    internal::write_number(out.data() + start, static_cast<std::uint32_t>(size), 3);
    return;
  }
  const std::string block = out.substr(start + kFrameHeaderBytes);
  out.resize(start);
  for (std::size_t at = 0; at < size; at += internal::kMaxFrameBytes) {
    const std::size_t part = std::min(internal::kMaxFrameBytes, size - at);
    const std::uint8_t end_headers = at + part == size ? internal::kEndHeadersFlag : std::uint8_t{0};
    internal::append_frame_header(out, {.length = part,
                                        .type = at == 0 ? FrameType::kHeaders : FrameType::kContinuation,
                                        .flags = static_cast<std::uint8_t>((at == 0 ? end_stream : 0) | end_headers),
                                        .stream = stream});
    out.append(block, at, part);
  }
}

}  // namespace

bool Http2Session::produce(std::string& output, std::size_t max_bytes) {
  const std::size_t limit = output.size() + max_bytes;
  for (;;) {
    close_reset_streams();
    send_unsent();
    take_pending(output);
    Http2Stream* stream = next_sendable();
    if (stream == nullptr || output.size() > limit) return stream != nullptr;
    produce_stream(output, *stream);
  }
}

void Http2Session::take_pending(std::string& output) {
  pending_frames_ = 0;
  pending_acknowledgements_ = 0;
  output.append(pending_);
  pending_.clear();
  if (pending_.capacity() > kMaxKeptPendingBytes) std::string().swap(pending_);
}

// Of the streams that may send; only ends of messages need no window of the connection.
Http2Stream* Http2Session::next_sendable() {
  if (terminated_ || ready_ == nullptr || send_window_ > 0) return terminated_ ? nullptr : ready_;
  Http2Stream* stream = ready_;
  do {
    if (stream->queued_bytes() == 0) return stream;
    stream = stream->next_ready_;
  } while (stream != ready_);
  return nullptr;
}

// One frame of DATA, and the trailers when that was the last.
void Http2Session::produce_stream(std::string& output, Http2Stream& stream) {
  const auto window = static_cast<std::size_t>(std::max<std::int64_t>(0, std::min(send_window_, stream.send_window_)));
  const std::size_t queued = stream.queued_bytes();
  const std::size_t size = std::min({queued, internal::kMaxFrameBytes, window});
  const bool is_last = stream.local_ended_ && size == queued;
  const bool has_trailers = !stream.outgoing_trailers_.empty();
  const bool ends_with_data = is_last && !has_trailers && !stream.ended_in_head_;
  // The next frame is another stream's.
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
    if (has_trailers) {
      append_headers(output, stream.id_, true, [&](std::string& out) {
        encoder_.begin(out);
        encode_fields(out, stream.outgoing_trailers_);
      });
    }
    return finish_sending(stream);
  }
  update_ready(stream);
  if (stream.queued_bytes() == 0) events_.on_drained(stream);
}

void Http2Session::take_from_queue(Http2Stream& stream, std::size_t size) {
  send_window_ -= static_cast<std::int64_t>(size);
  stream.send_window_ -= static_cast<std::int64_t>(size);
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
    // RFC 9113 section 8.1: the response is complete and nobody wants the rest of the request.
    queue_reset(stream.id_, Http2Error::kNoError);
  }
  close_stream(stream.id_, Http2Error::kNoError);
}

void Http2Session::encode_fields(std::string& out, const Headers& headers) {
  for (const Headers::Field field : headers) {
    if (!internal::is_left_out_of_http2(field.name, field.value)) {
      encoder_.add(out, field.name, field.value, internal::indexing_of(field.name));
    }
  }
}

void Http2Session::encode_response(const Http2Stream& stream, const ResponseHead& head,
                                   std::optional<std::uint64_t> length) {
  append_headers(pending_, stream.id_, stream.ended_in_head_, [&](std::string& out) {
    encoder_.begin(out);
    encoder_.add(out, ":status", Digits(static_cast<std::uint64_t>(head.status)).view());
    if (length) encoder_.add(out, "content-length", Digits(*length).view());
    encode_fields(out, head.headers);
  });
  ++pending_frames_;
}

void Http2Session::encode_request(const Http2Stream& stream) {
  const RequestHead& head = stream.head_;
  append_headers(pending_, stream.id_, stream.ended_in_head_, [&](std::string& out) {
    encoder_.begin(out);
    encoder_.add(out, ":method", head.method);
    encoder_.add(out, ":scheme", head.scheme.empty() ? std::string_view("http") : head.scheme);
    encoder_.add(out, ":authority", head.authority);
    encoder_.add(out, ":path", head.target);
    if (const auto length = head.headers.get("content-length"); length && stream.sends_length_) {
      encoder_.add(out, "content-length", *length);
    }
    encode_fields(out, head.headers);
  });
  ++pending_frames_;
}

void Http2Session::encode_interim(const Http2Stream& stream, std::string_view status) {
  append_headers(pending_, stream.id_, false, [&](std::string& out) {
    encoder_.begin(out);
    encoder_.add(out, ":status", status);
  });
  ++pending_frames_;
}

// The heads of requests wait for the turn's end, so that what was given up meanwhile is never sent.
void Http2Session::send_unsent() {
  if (unsent_.empty() || terminated_) return;
  for (const std::int32_t id : std::exchange(unsent_, {})) {
    Http2Stream* stream = find(id);
    if (stream == nullptr) continue;
    encode_request(*stream);
    stream->unsent_ = false;
    stream->head_sent_ = true;
    // The response's fields take their place.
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
  internal::append_number_frame(pending_, FrameType::kResetStream, id, static_cast<std::uint32_t>(code));
  ++pending_frames_;
}

void Http2Session::queue_goaway(std::int32_t last_stream, Http2Error code) {
  internal::append_frame_header(pending_, {.length = 8, .type = FrameType::kGoaway});
  internal::append_number(pending_, static_cast<std::uint32_t>(last_stream), 4);
  internal::append_number(pending_, static_cast<std::uint32_t>(code), 4);
  ++pending_frames_;
}

void Http2Session::queue_settings() {
  using Pair = std::pair<internal::Setting, std::uint32_t>;
  const std::array<Pair, 4> settings{{
      {internal::Setting::kMaxConcurrentStreams, side_ == Side::kServer ? options_.max_concurrent_streams : 0},
      {internal::Setting::kInitialWindowSize, options_.stream_window_bytes},
      {internal::Setting::kMaxHeaderListSize, static_cast<std::uint32_t>(options_.max_header_list_bytes)},
      {internal::Setting::kEnablePush, 0},
  }};
  // A server must not send ENABLE_PUSH other than 0, and some clients do not even take that.
  const std::size_t count = side_ == Side::kServer ? settings.size() - 1 : settings.size();
  internal::append_frame_header(pending_, {.length = 6 * count, .type = FrameType::kSettings});
  for (const auto& [setting, value] : std::span(settings).first(count)) {
    internal::append_number(pending_, static_cast<std::uint32_t>(setting), 2);
    internal::append_number(pending_, value, 4);
  }
  const std::int64_t more = connection_window_ - internal::kDefaultWindowBytes;
  if (more > 0) {
    internal::append_number_frame(pending_, FrameType::kWindowUpdate, 0, static_cast<std::uint32_t>(more));
  }
}

void Http2Session::queue_ping(std::uint8_t flags, std::string_view payload) {
  internal::append_frame_header(pending_, {.length = payload.size(), .type = FrameType::kPing, .flags = flags});
  pending_.append(payload);
  ++pending_frames_;
}

void Http2Session::count_acknowledgement() {
  if (++pending_acknowledgements_ > options_.max_queued_acknowledgements) {
    exceed("max_queued_acknowledgements", "the peer does not read what it asks for");
  }
}

// Windows are given back when half of them is used, so that a frame for it goes with many of DATA.
void Http2Session::return_window(Http2Stream& stream, std::size_t bytes) {
  stream.consumed_window_ += static_cast<std::int64_t>(bytes);
  if (stream.consumed_window_ * 2 < static_cast<std::int64_t>(options_.stream_window_bytes)) return;
  internal::append_number_frame(pending_, FrameType::kWindowUpdate, stream.id_,
                                static_cast<std::uint32_t>(stream.consumed_window_));
  ++pending_frames_;
  stream.received_window_ -= std::exchange(stream.consumed_window_, 0);
}

void Http2Session::credit_connection() {
  const std::size_t excess = unread_bytes_ - std::min(unread_bytes_, options_.max_connection_bytes);
  const std::size_t held = std::min(uncredited_, excess);
  consume_connection(std::exchange(uncredited_, held) - held);
}

void Http2Session::consume_connection(std::size_t bytes) {
  consumed_window_ += static_cast<std::int64_t>(bytes);
  if (consumed_window_ * 2 < connection_window_) return;
  internal::append_number_frame(pending_, FrameType::kWindowUpdate, 0, static_cast<std::uint32_t>(consumed_window_));
  ++pending_frames_;
  received_window_ -= std::exchange(consumed_window_, 0);
}

bool Http2Session::may_send(const Http2Stream& stream) {
  if (!stream.head_sent_ || stream.end_sent_ || stream.reset_) return false;
  return stream.queued_bytes() > 0 ? stream.send_window_ > 0 : stream.local_ended_;
}

void Http2Session::update_ready(Http2Stream& stream) {
  if (!may_send(stream)) return remove_ready(stream);
  if (stream.next_ready_ != nullptr) return;
  if (ready_ == nullptr) {
    ready_ = stream.next_ready_ = stream.previous_ready_ = &stream;
    return;
  }
  // Behind all others.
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
