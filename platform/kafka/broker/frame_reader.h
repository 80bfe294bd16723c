// SPDX-License-Identifier: Apache-2.0
//
// FrameReader reads length-prefixed frames from a connection. Its memory grows with the bytes received, not with the
// declared length.
//
//   FrameReader frames(*stream);
//   while (std::optional<std::string> frame = co_await frames.next()) handle(std::move(*frame));
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/protocol/header.h"
#include "skerry/async/task.h"
#include "skerry/net/stream.h"

namespace skerry::platform::kafka {

class FrameReader {
 public:
  /// The stream outlives the reader. A frame longer than `max_frame_bytes` is refused.
  explicit FrameReader(net::Stream& stream, std::int32_t max_frame_bytes = protocol::kMaxRequestBytes);

  /// Returns the next frame without its length prefix, or nullopt if the peer closed. INVALID_ARGUMENT for an invalid
  /// length, UNAVAILABLE for a broken connection. Cancellation-safe: the next call resumes without loss.
  Task<std::optional<std::string>> next();

  /// Applies from the next frame on.
  void set_max_frame_bytes(std::int32_t bytes) { max_frame_bytes_ = bytes; }

  /// True between the first byte of a frame and its last.
  bool is_within_frame() const { return length_.has_value() || begin_ < end_; }

 private:
  Result<> take_length();
  /// Moves what has arrived into the frame; true when it is complete.
  bool fill_frame();
  /// Reads once without waiting, directly into a long frame.
  net::IoResult read_some();

  net::Stream& stream_;
  std::int32_t max_frame_bytes_;
  std::vector<char> buffer_;
  std::size_t begin_ = 0;  // start of the unconsumed bytes
  std::size_t end_ = 0;
  std::optional<std::size_t> length_;  // length of the current frame
  std::string frame_;
};

}  // namespace skerry::platform::kafka
