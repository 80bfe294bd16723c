// SPDX-License-Identifier: Apache-2.0
//
// Output collects the frames of a connection's channels, so that they share writes.
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "skerry/amqp/protocol/frames.h"
#include "skerry/async/sync.h"

namespace skerry::amqp::internal {

/// Publishers wait while a connection has this much to write, or this many messages without a confirm.
inline constexpr std::size_t kMaxUnsentBytes = std::size_t{1} << 20;
inline constexpr std::size_t kMaxUnconfirmed = 16 * 1024;

struct Output {
  /// Returns the buffer to append to, and wakes the writer.
  std::string& buffer() {
    if (unsent.empty()) has_bytes.set();
    return unsent;
  }
  void send(std::uint16_t channel, const Request& request) {
    append_frame(buffer(), {FrameType::kMethod, channel, request.payload});
  }
  bool has_room() const { return !blocked && unsent.size() < kMaxUnsentBytes && unconfirmed < kMaxUnconfirmed; }

  /// Guards this object, the connection and all its sessions.
  std::mutex mutex;
  Tuning tuning;
  std::string unsent;
  std::size_t unconfirmed = 0;
  /// The reason from connection.blocked.
  std::optional<std::string> blocked;
  Event has_bytes;
  /// Set when has_room() may have become true or a session has ended.
  Event room_changed;
};

}  // namespace skerry::amqp::internal
