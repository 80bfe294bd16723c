// SPDX-License-Identifier: Apache-2.0
//
// HTTP/2 flow control (RFC 9113 sections 5.2 and 6.9). Each stream, and the connection as a whole, has a send window
// and a receive window, and a DATA frame must fit at both levels. A stream's receive window reopens when the
// application reads the body, so a slow reader slows the sender down. Http2Session turns the results into frames.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace skerry::http::internal {

/// The initial size of every window (RFC 9113 section 6.9.2).
inline constexpr std::int64_t kDefaultWindowBytes = 65'535;
inline constexpr std::int64_t kMaxWindowBytes = 0x7fff'ffff;

/// The increment of a WINDOW_UPDATE frame that must be sent now, if any.
using WindowUpdate = std::optional<std::uint32_t>;

/// How many bytes of DATA the peer allows this side to send.
class SendWindow {
 public:
  explicit SendWindow(std::int64_t bytes = kDefaultWindowBytes) : bytes_(bytes) {}

  bool is_open() const { return bytes_ > 0; }
  std::size_t available_bytes() const { return static_cast<std::size_t>(std::max<std::int64_t>(0, bytes_)); }
  /// Precondition: bytes <= available_bytes().
  void send(std::size_t bytes) { bytes_ -= static_cast<std::int64_t>(bytes); }
  /// Applies a WINDOW_UPDATE, or a change of SETTINGS_INITIAL_WINDOW_SIZE, which can make the window negative. Returns
  /// false if the window now exceeds kMaxWindowBytes: a FLOW_CONTROL_ERROR.
  [[nodiscard]] bool adjust(std::int64_t difference) {
    bytes_ += difference;
    return bytes_ <= kMaxWindowBytes;
  }

 private:
  std::int64_t bytes_;
};

/// How much of a receive window the peer has used. The size is passed in because all streams share one setting.
class ReceiveWindow {
 public:
  /// Counts a DATA frame, including padding. Returns false if the frame exceeds the window: a FLOW_CONTROL_ERROR.
  [[nodiscard]] bool receive(std::size_t bytes, std::int64_t window_bytes) {
    used_ += static_cast<std::int64_t>(bytes);
    return used_ <= window_bytes;
  }
  /// Marks received bytes as processed. Updates are batched until they reach half the window, so that one WINDOW_UPDATE
  /// covers many DATA frames.
  [[nodiscard]] WindowUpdate release(std::size_t bytes, std::int64_t window_bytes) {
    released_ += static_cast<std::int64_t>(bytes);
    if (released_ * 2 < window_bytes) return std::nullopt;
    used_ -= released_;
    return static_cast<std::uint32_t>(std::exchange(released_, 0));
  }

 private:
  /// Received and not yet returned to the peer.
  std::int64_t used_ = 0;
  /// The part of `used_` that the next update returns.
  std::int64_t released_ = 0;
};

/// The connection's receive window. It reopens as soon as data arrives, so that an unread stream does not block the
/// others. Only bytes beyond `max_unread_bytes` are withheld until the application reads.
class ConnectionReceiveWindow {
 public:
  /// The protocol cannot shrink a connection window, so the size is at least kDefaultWindowBytes.
  ConnectionReceiveWindow(std::int64_t window_bytes, std::size_t max_unread_bytes)
      : window_bytes_(std::max(kDefaultWindowBytes, window_bytes)), max_unread_bytes_(max_unread_bytes) {}

  /// See ReceiveWindow::receive. Each byte of the frame is then passed to `skip_padding`, `discard` or `buffer`.
  [[nodiscard]] bool receive(std::size_t bytes) { return window_.receive(bytes, window_bytes_); }
  [[nodiscard]] WindowUpdate skip_padding(std::size_t bytes) { return window_.release(bytes, window_bytes_); }
  /// Body bytes arrived for a stream that is closed or reset.
  [[nodiscard]] WindowUpdate discard(std::size_t bytes) {
    withheld_bytes_ += bytes;
    return release_within_budget();
  }
  /// Body bytes arrived and wait for the application.
  [[nodiscard]] WindowUpdate buffer(std::size_t bytes) {
    withheld_bytes_ += bytes;
    unread_bytes_ += bytes;
    return release_within_budget();
  }
  /// The application read buffered bytes, or their stream was closed.
  [[nodiscard]] WindowUpdate consume(std::size_t bytes) {
    unread_bytes_ -= bytes;
    return release_within_budget();
  }

  /// The buffered bytes of all streams.
  std::size_t unread_bytes() const { return unread_bytes_; }

 private:
  WindowUpdate release_within_budget() {
    const std::size_t excess = unread_bytes_ - std::min(unread_bytes_, max_unread_bytes_);
    const std::size_t withheld = std::min(withheld_bytes_, excess);
    return window_.release(std::exchange(withheld_bytes_, withheld) - withheld, window_bytes_);
  }

  const std::int64_t window_bytes_;
  const std::size_t max_unread_bytes_;
  ReceiveWindow window_;
  std::size_t unread_bytes_ = 0;
  std::size_t withheld_bytes_ = 0;
};

}  // namespace skerry::http::internal
