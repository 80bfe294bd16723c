// SPDX-License-Identifier: Apache-2.0
//
// The wire format of HTTP/2 frames (RFC 9113 sections 4 and 6). No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::http {

/// The error codes of RFC 9113 section 7 that are used by name.
enum class Http2Error : std::uint32_t {
  kNoError = 0,
  kProtocolError = 1,
  kInternalError = 2,
  kFlowControlError = 3,
  kStreamClosed = 5,
  kFrameSizeError = 6,
  kRefusedStream = 7,
  kCancel = 8,
  kCompressionError = 9,
  kEnhanceYourCalm = 11,
};

}  // namespace skerry::http

namespace skerry::http::internal {

inline constexpr std::size_t kFrameHeaderBytes = 9;
/// The size of a PRIORITY payload, and of the optional priority prefix of HEADERS.
inline constexpr std::size_t kPriorityBytes = 5;
/// The largest payload that this side accepts or sends: the initial value of SETTINGS_MAX_FRAME_SIZE.
inline constexpr std::size_t kMaxFrameBytes = 16'384;
/// The largest valid SETTINGS_MAX_FRAME_SIZE (RFC 9113 section 6.5.2).
inline constexpr std::size_t kMaxFrameLimit = (1 << 24) - 1;
inline constexpr std::int32_t kMaxStreamId = 0x7fff'ffff;
inline constexpr std::string_view kClientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

enum class FrameType : std::uint8_t {
  kData = 0,
  kHeaders = 1,
  kPriority = 2,
  kResetStream = 3,
  kSettings = 4,
  kPushPromise = 5,
  kPing = 6,
  kGoaway = 7,
  kWindowUpdate = 8,
  kContinuation = 9,
};

inline constexpr std::uint8_t kAckFlag = 0x1;
inline constexpr std::uint8_t kEndStreamFlag = 0x1;
inline constexpr std::uint8_t kEndHeadersFlag = 0x4;
inline constexpr std::uint8_t kPaddedFlag = 0x8;
inline constexpr std::uint8_t kPriorityFlag = 0x20;

enum class Setting : std::uint16_t {
  kHeaderTableSize = 1,
  kEnablePush = 2,
  kMaxConcurrentStreams = 3,
  kInitialWindowSize = 4,
  kMaxFrameSize = 5,
  kMaxHeaderListSize = 6,
};

struct FrameHeader {
  std::size_t length = 0;
  FrameType type = FrameType::kData;
  std::uint8_t flags = 0;
  std::int32_t stream = 0;

  bool has(std::uint8_t flag) const { return (flags & flag) != 0; }
};

constexpr std::uint32_t read_number(std::string_view bytes, std::size_t at, std::size_t size) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < size; ++i) number = number << 8 | static_cast<unsigned char>(bytes[at + i]);
  return number;
}

/// A stream's id, without the reserved bit.
inline std::int32_t read_stream_id(std::string_view bytes, std::size_t at) {
  return static_cast<std::int32_t>(read_number(bytes, at, 4) & 0x7fff'ffff);
}

/// Precondition: at least kFrameHeaderBytes.
inline FrameHeader read_frame_header(std::string_view bytes) {
  return {.length = read_number(bytes, 0, 3),
          .type = static_cast<FrameType>(bytes[3]),
          .flags = static_cast<std::uint8_t>(bytes[4]),
          .stream = read_stream_id(bytes, 5)};
}

inline void write_number(char* to, std::uint32_t number, std::size_t size) {
  for (std::size_t i = 0; i < size; ++i) to[i] = static_cast<char>(number >> (8 * (size - 1 - i)));
}

inline void append_number(std::string& out, std::uint32_t number, std::size_t size) {
  char bytes[4];
  write_number(bytes, number, size);
  out.append(bytes, size);
}

inline void append_frame_header(std::string& out, const FrameHeader& header) {
  char bytes[kFrameHeaderBytes];
  write_number(bytes, static_cast<std::uint32_t>(header.length), 3);
  bytes[3] = static_cast<char>(header.type);
  bytes[4] = static_cast<char>(header.flags);
  write_number(bytes + 5, static_cast<std::uint32_t>(header.stream), 4);
  out.append(bytes, kFrameHeaderBytes);
}

/// A frame whose payload is one number: RST_STREAM and WINDOW_UPDATE.
inline void append_number_frame(std::string& out, FrameType type, std::int32_t stream, std::uint32_t number) {
  append_frame_header(out, {.length = 4, .type = type, .stream = stream});
  append_number(out, number, 4);
}

}  // namespace skerry::http::internal
