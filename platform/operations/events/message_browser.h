// SPDX-License-Identifier: Apache-2.0
//
// Reads the messages of a topic a page at a time, newest first and across partitions, without joining a group.
#pragma once

#include <boost/json/object.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "platform/operations/events/message_types.h"
#include "skerry/base/json.h"
#include "skerry/kafka/admin.h"

namespace skerry::platform {

inline constexpr std::size_t kMaxMessagesPerPage = 100;
/// A topic with more partitions that hold messages is browsed one partition at a time.
inline constexpr std::size_t kMaxBrowsedPartitions = 64;

struct MessageQuery {
  /// All partitions if unset.
  std::optional<std::int32_t> partition = {};
  /// Where the page ends: "0:17,3:5" selects the offsets below 17 in partition 0 and below 5 in partition 3, and no
  /// other partition. If empty, the page has the newest messages.
  std::string before = {};
  std::size_t limit = 25;
  /// Only the messages that have this text in their key, a header or their data as it is shown, in any case.
  std::string text = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(MessageQuery, (), (partition, before, limit, text))

/// Returns {"messages": [...], "older": "0:12"}, where "older" is `before` for the next page, or empty on the last one.
/// A search also has "searched", the number of messages read. After two seconds it returns what it has found.
/// Errors: NOT_FOUND for an unknown topic or partition, INVALID_ARGUMENT, and those of kafka::Admin.
Task<boost::json::object> browse_messages(skerry::kafka::Admin& admin, MessageTypes& types, std::string topic,
                                          MessageQuery query);

}  // namespace skerry::platform
