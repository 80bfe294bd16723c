// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/frame_queue.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <span>
#include <utility>

#include "skerry/http/http2/flow_control.h"
#include "skerry/http/http2/message.h"

namespace skerry::http::internal {
namespace {

/// Formats a number without allocating.
class Digits {
 public:
  explicit Digits(std::uint64_t number)
      : end_(std::to_chars(digits_.data(), digits_.data() + digits_.size(), number).ptr) {}
  std::string_view view() const { return {digits_.data(), end_}; }

 private:
  std::array<char, 20> digits_;
  const char* end_;
};

/// Writes the header block that `encode` appends as a HEADERS frame, followed by CONTINUATION frames if necessary.
template <class F>
void append_headers(std::string& out, std::int32_t stream, bool ends_stream, F encode) {
  const std::size_t start = out.size();
  const std::uint8_t end_stream = ends_stream ? kEndStreamFlag : std::uint8_t{0};
  append_frame_header(out, {.type = FrameType::kHeaders,
                            .flags = static_cast<std::uint8_t>(end_stream | kEndHeadersFlag),
                            .stream = stream});
  encode(out);
  const std::size_t size = out.size() - start - kFrameHeaderBytes;
  if (size <= kMaxFrameBytes) {
    write_number(out.data() + start, static_cast<std::uint32_t>(size), 3);
    return;
  }
  const std::string block = out.substr(start + kFrameHeaderBytes);
  out.resize(start);
  for (std::size_t at = 0; at < size; at += kMaxFrameBytes) {
    const std::size_t part = std::min(kMaxFrameBytes, size - at);
    const std::uint8_t end_headers = at + part == size ? kEndHeadersFlag : std::uint8_t{0};
    append_frame_header(out, {.length = part,
                              .type = at == 0 ? FrameType::kHeaders : FrameType::kContinuation,
                              .flags = static_cast<std::uint8_t>((at == 0 ? end_stream : 0) | end_headers),
                              .stream = stream});
    out.append(block, at, part);
  }
}

}  // namespace

void Http2FrameQueue::encode_fields(std::string& out, const Headers& headers) {
  for (std::size_t i = 0; i < headers.size(); ++i) {
    const Headers::Field field = headers[i];
    if (is_left_out_of_http2(field.name, field.value)) continue;
    encoder_.add(out, field.name, field.value,
                 SecretFields::has(headers, i) ? HpackEncoder::Indexing::kNever : indexing_of(field.name));
  }
}

void Http2FrameQueue::add_response(std::int32_t stream, const ResponseHead& head, bool ends_stream,
                                   std::optional<std::uint64_t> length) {
  append_headers(bytes_, stream, ends_stream, [&](std::string& out) {
    encoder_.begin(out);
    encoder_.add(out, ":status", Digits(static_cast<std::uint64_t>(head.status)).view());
    if (length) encoder_.add(out, "content-length", Digits(*length).view());
    encode_fields(out, head.headers);
  });
  ++frame_count_;
}

void Http2FrameQueue::add_request(std::int32_t stream, const RequestHead& head, bool ends_stream, bool with_length) {
  append_headers(bytes_, stream, ends_stream, [&](std::string& out) {
    encoder_.begin(out);
    encoder_.add(out, ":method", head.method);
    encoder_.add(out, ":scheme", head.scheme.empty() ? std::string_view("http") : head.scheme);
    using enum HpackEncoder::Indexing;
    const bool is_secret = SecretFields::has_target(head.headers);
    encoder_.add(out, ":authority", head.authority, is_secret ? kNever : kIncremental);
    // The paths of gRPC and its kin repeat. Most others hold an ID, and would push useful fields out of the table.
    const HpackEncoder::Indexing usual = head.method == "POST" ? kIncremental : kNameOnly;
    encoder_.add(out, ":path", head.target, is_secret ? kNever : usual);
    if (const auto length = head.headers.get("content-length"); length && with_length) {
      encoder_.add(out, "content-length", *length);
    }
    encode_fields(out, head.headers);
  });
  ++frame_count_;
}

void Http2FrameQueue::add_goaway(std::int32_t last_stream, Http2Error code) {
  append_frame_header(bytes_, {.length = 8, .type = FrameType::kGoaway});
  append_number(bytes_, static_cast<std::uint32_t>(last_stream), 4);
  append_number(bytes_, static_cast<std::uint32_t>(code), 4);
  ++frame_count_;
}

void Http2FrameQueue::add_preface(bool is_server, const Http2Options& options) {
  if (!is_server) bytes_.append(kClientPreface);
  using Pair = std::pair<Setting, std::uint32_t>;
  const std::array<Pair, 4> settings{{
      {Setting::kMaxConcurrentStreams, is_server ? options.max_concurrent_streams : 0},
      {Setting::kInitialWindowSize, options.stream_window_bytes},
      {Setting::kMaxHeaderListSize, static_cast<std::uint32_t>(options.max_header_list_bytes)},
      {Setting::kEnablePush, 0},
  }};
  // A server may only send ENABLE_PUSH with 0, and some clients reject even that.
  const std::size_t count = is_server ? settings.size() - 1 : settings.size();
  append_frame_header(bytes_, {.length = 6 * count, .type = FrameType::kSettings});
  for (const auto& [setting, value] : std::span(settings).first(count)) {
    append_number(bytes_, static_cast<std::uint32_t>(setting), 2);
    append_number(bytes_, value, 4);
  }
  const std::int64_t more = static_cast<std::int64_t>(options.connection_window_bytes) - kDefaultWindowBytes;
  if (more > 0) {
    append_number_frame(bytes_, FrameType::kWindowUpdate, 0, static_cast<std::uint32_t>(more));
  }
}

void Http2FrameQueue::add_ping(std::uint8_t flags, std::string_view payload) {
  append_frame_header(bytes_, {.length = payload.size(), .type = FrameType::kPing, .flags = flags});
  bytes_.append(payload);
  ++frame_count_;
}

void Http2FrameQueue::add_settings_acknowledgement() {
  append_frame_header(bytes_, {.type = FrameType::kSettings, .flags = kAckFlag});
  ++frame_count_;
}

void Http2FrameQueue::add_reset(std::int32_t stream, Http2Error code) {
  append_number_frame(bytes_, FrameType::kResetStream, stream, static_cast<std::uint32_t>(code));
  ++frame_count_;
}

void Http2FrameQueue::add_window_update(std::int32_t stream, std::uint32_t increment) {
  append_number_frame(bytes_, FrameType::kWindowUpdate, stream, increment);
  ++frame_count_;
}

void Http2FrameQueue::write_trailers(std::string& output, std::int32_t stream, const Headers& trailers) {
  append_headers(output, stream, true, [&](std::string& out) {
    encoder_.begin(out);
    encode_fields(out, trailers);
  });
}

}  // namespace skerry::http::internal
