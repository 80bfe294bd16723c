// SPDX-License-Identifier: Apache-2.0
//
// Http2FrameQueue encodes the outgoing frames that flow control does not apply to (everything except DATA) and holds
// them until the session produces output. It owns the HPACK encoder, because the peer must receive header blocks in the
// order in which they were encoded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/head.h"
#include "skerry/http/http2/hpack.h"
#include "skerry/http/http2/wire.h"
#include "skerry/http/http2_options.h"

namespace skerry::http::internal {

class Http2FrameQueue {
 public:
  /// Queues the connection preface, SETTINGS and the initial WINDOW_UPDATE. Not included in `frame_count`.
  void add_preface(bool is_server, const Http2Options& options);
  /// Content-Length is only sent if `with_length` is set.
  void add_request(std::int32_t stream, const RequestHead& head, bool ends_stream, bool with_length);
  void add_response(std::int32_t stream, const ResponseHead& head, bool ends_stream,
                    std::optional<std::uint64_t> length);
  void add_settings_acknowledgement();
  void add_ping(std::uint8_t flags, std::string_view payload);
  void add_reset(std::int32_t stream, Http2Error code);
  void add_goaway(std::int32_t last_stream, Http2Error code);
  /// Stream 0 is the connection.
  void add_window_update(std::int32_t stream, std::uint32_t increment);

  /// Appends all queued frames to `output` and empties the queue.
  void flush(std::string& output) {
    frame_count_ = 0;
    output.append(bytes_);
    bytes_.clear();
    if (bytes_.capacity() > kMaxIdleCapacityBytes) std::string().swap(bytes_);
  }
  /// Appends trailers directly to `output`, after the stream's last DATA frame. Precondition: the queue is empty.
  void write_trailers(std::string& output, std::int32_t stream, const Headers& trailers);

  /// Applies the peer's SETTINGS_HEADER_TABLE_SIZE.
  void set_max_table_bytes(std::uint32_t bytes) { encoder_.set_max_table_bytes(bytes); }

  bool empty() const { return bytes_.empty(); }
  std::size_t size_bytes() const { return bytes_.size(); }
  /// A header block counts as one frame.
  std::size_t frame_count() const { return frame_count_; }

 private:
  /// An empty queue frees a buffer that is larger than this.
  static constexpr std::size_t kMaxIdleCapacityBytes = 4096;

  void encode_fields(std::string& out, const Headers& headers);

  HpackEncoder encoder_;
  std::string bytes_;
  std::size_t frame_count_ = 0;
};

}  // namespace skerry::http::internal
