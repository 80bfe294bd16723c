// SPDX-License-Identifier: Apache-2.0
//
// gRPC message framing (PROTOCOL-HTTP2, "Length-Prefixed-Message"): a flag byte (1 means compressed), a four-byte
// big-endian length and the payload. HTTP/2 DATA frames may split this stream anywhere. This code does no I/O. A Frame
// returned by next() points into the deframer and is valid only until the next feed().
//
//   grpc::Deframer deframer(grpc::kReceiveMessageBytesMax);
//   deframer.feed(std::move(chunk));
//   Result<std::optional<grpc::Frame>> frame = deframer.next();  // nullopt: feed more bytes
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::grpc {

/// The size of the flag and length that precede each message.
inline constexpr std::size_t kMessagePrefixBytes = 5;

/// The default size limit for received messages, the same as in other gRPC implementations.
inline constexpr std::size_t kReceiveMessageBytesMax = std::size_t{4} * 1024 * 1024;

/// The name of that limit in errors and metrics (skerry/http/limit.h). It matches the server option.
inline constexpr std::string_view kMessageLimit = "receive_message_bytes_max";

/// The largest length that the prefix can encode.
inline constexpr std::size_t kMessageBytesLimit = 0xFFFFFFFF;

/// Returns the prefix for a message of `length` bytes. Requires length <= kMessageBytesLimit.
std::array<char, kMessagePrefixBytes> message_prefix(bool compressed, std::size_t length);

/// Appends the prefix and the message to `out`. The message must not exceed kMessageBytesLimit.
void append_frame(std::string& out, bool compressed, std::string_view message);

/// One message as received, possibly still compressed.
struct Frame {
  bool compressed = false;
  std::string_view payload;
};

/// Splits a byte stream into messages. Buffers at most one incomplete message plus the bytes fed after it. Errors are
/// permanent, because the message boundaries are lost. Not thread-safe.
class Deframer {
 public:
  /// A length above `message_bytes_max` fails with RESOURCE_EXHAUSTED before the payload is buffered.
  explicit Deframer(std::size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}

  /// Appends bytes. Invalidates all frames returned so far.
  void feed(std::string bytes);

  /// Returns the next complete message, or nullopt if more bytes are needed. Fails with RESOURCE_EXHAUSTED if the
  /// message exceeds the limit, and with INTERNAL if the flag is not 0 or 1.
  Result<std::optional<Frame>> next();

  /// Call at the end of the stream. Fails with INTERNAL if the last message is truncated.
  Result<> finish() const;

  /// The number of buffered bytes that next() has not yet returned.
  std::size_t buffered_bytes() const { return buffer_.size() - offset_; }

 private:
  std::size_t message_bytes_max_;
  std::string buffer_;
  std::size_t offset_ = 0;
  std::optional<Error> failure_;
};

/// Parses a complete unary request or response body. Fails with INTERNAL unless it contains exactly one message, and
/// otherwise like Deframer::next. The frame points into `body`.
Result<Frame> single_frame(std::string_view body, std::size_t message_bytes_max);

}  // namespace skerry::grpc
