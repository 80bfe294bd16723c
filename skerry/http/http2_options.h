// SPDX-License-Identifier: Apache-2.0
//
// The limits and flow-control windows of an HTTP/2 connection, including the thresholds that protect against known
// attacks on the protocol. Sizes are in bytes.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace skerry::http {

/// Token bucket settings: allows `burst` events at once, then `per_second` events per second.
struct RateLimit {
  std::uint32_t burst = 0;
  std::uint32_t per_second = 0;
};

struct Http2Options {
  /// How many streams the peer may have open at once. Advertised in the first SETTINGS frame (RFC 9113 section 5.1.2).
  std::uint32_t max_concurrent_streams = 128;
  /// The flow-control windows (RFC 9113 section 5.2): how much the peer may send on a stream before the application
  /// reads it, and on the connection before the session processes it. Larger windows let a fast, distant peer send more
  /// per round trip.
  std::uint32_t stream_window_bytes = 512 * 1024;
  std::uint32_t connection_window_bytes = 2 * 1024 * 1024;
  /// The maximum size of a header block, counted as in RFC 9113 section 6.5.2 (32 extra bytes per header). Larger
  /// requests are rejected with 431.
  std::size_t max_header_list_bytes = 64 * 1024;
  /// The maximum number of headers in a block, counting each cookie crumb. Requests with more are rejected with 431.
  std::size_t max_header_fields = 1000;
  /// The maximum numbers of CONTINUATION frames per header block and of entries per SETTINGS frame.
  std::size_t max_continuations = 8;
  std::size_t max_settings_entries = 32;
  /// How many SETTINGS and PING acknowledgements, and how many frames in total, may queue up while the peer is not
  /// reading.
  std::size_t max_queued_acknowledgements = 1000;
  std::size_t max_queued_frames = 5000;
  /// Limits the memory for the headers of all streams plus unsent data. Above the limit, new streams are refused, and a
  /// stream whose response the peer does not read is reset after a tenth of stall_timeout. Also limits unread bodies,
  /// by making the peer wait.
  std::size_t max_connection_bytes = 16 * 1024 * 1024;
  /// Limits streams that the peer opens and resets. Exceeding it closes the connection with ENHANCE_YOUR_CALM.
  /// Cancellations and timeouts of well-behaved clients count too.
  RateLimit resets{.burst = 2000, .per_second = 200};
  /// Limits peer errors that force a stream reset or the processing of a useless frame.
  RateLimit glitches{.burst = 10'000, .per_second = 330};
  /// For untrusted peers: after more than `early_reset_minimum` requests, closes the connection if more than this
  /// fraction of them were reset before their response. A value of 1 or more disables the check.
  double max_early_reset_ratio = 1;
  std::uint64_t early_reset_minimum = 500;
  /// A stream with pending data is reset if the peer accepts less than 4 KB of it within this time.
  std::chrono::milliseconds stall_timeout{60'000};
};

}  // namespace skerry::http
