// SPDX-License-Identifier: Apache-2.0
//
// The framing of AMQP 0-9-1, and the frames that carry a message. Does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/amqp/protocol/methods.h"
#include "skerry/base/result.h"

namespace skerry::amqp::internal {

inline constexpr std::string_view kProtocolHeader{"AMQP\0\0\x09\x01", 8};
inline constexpr std::size_t kFrameOverheadBytes = 8;
/// More than the negotiated size, which RabbitMQ exceeds for a message with large headers.
inline constexpr std::size_t kMaxReceivedFrameBytes = std::size_t{16} << 20;
/// The largest message that RabbitMQ can be configured to accept.
inline constexpr std::size_t kMaxReceivedBodyBytes = std::size_t{512} << 20;

enum class FrameType : std::uint8_t { kMethod = 1, kHeader = 2, kBody = 3, kHeartbeat = 8 };

struct Frame {
  FrameType type;
  std::uint16_t channel;
  std::string_view payload;
};

/// Removes the first frame from `bytes`. Returns nullopt if the frame is incomplete.
Result<std::optional<Frame>> take_frame(std::string_view& bytes);
void append_frame(std::string& out, const Frame& frame);

/// Appends basic.publish, the content header and the body. Leaves `out` unchanged on failure.
Result<> append_publish(std::string& out, std::uint16_t channel, const Message& message, bool mandatory,
                        std::size_t max_frame_bytes);
/// Sets the message's properties from a content header, and returns the size of the body.
Result<std::size_t> parse_content_header(std::string_view payload, Message& message);

Error protocol_error(std::string_view what);
Error oversized_fields_error(std::size_t max_frame_bytes);

}  // namespace skerry::amqp::internal
