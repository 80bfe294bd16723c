// SPDX-License-Identifier: Apache-2.0
//
// The stored forms of a replay: the request in the retry topic, the state in the metadata of a committed offset, and
// the header that marks a replayed record inside the subscriber. Does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/kafka/record.h"

namespace skerry::events::internal {

inline constexpr std::int32_t kMaxReplayPartitions = 100'000;

/// What all partitions of a replay have in common.
struct ReplayName {
  std::string id;
  std::int64_t requested_ms = 0;
  std::int64_t since_ms = 0;
  std::int32_t partitions = 0;
};

/// A request for one partition. A cancellation has only the id of the replay.
struct ReplayRequest {
  std::string topic;
  std::string group;
  bool cancel = false;
  ReplayName replay = {};
  /// The partition's first offset, the first one to replay, and its end at the time of the request.
  std::int64_t first = 0;
  std::int64_t from = 0;
  std::int64_t end = 0;
};

/// The latest replay of one partition.
struct ReplayState {
  ReplayName replay;
  /// The replay covers [from, until). The group had processed all records below `processed` before, and perhaps more.
  std::int64_t from = 0;
  std::int64_t processed = 0;
  std::int64_t until = 0;
  bool handles_again = false;
  /// The offset that the replay had reached when it was cancelled.
  std::optional<std::int64_t> cancelled_at = {};
  /// The highest offset and timestamp among the requests that were carried out.
  std::int64_t request_offset = -1;
  std::int64_t request_ms = 0;
  /// Whether the group can tell which of the processed records it has not handled.
  bool has_inbox = true;
};

/// What the subscriber knew about a replayed record when it arrived. As a header, it stays with a record that is
/// parked, queued or dead-lettered.
struct ReplayMark {
  enum class Past : std::uint8_t {
    kUnknown,    ///< The record may be new to the group.
    kProcessed,  ///< The group has seen it, and the inbox tells whether it was handled.
    kHandled,    ///< The group has seen it, and there is no inbox that could tell more.
  };
  std::string id;
  Past past = Past::kUnknown;
};

kafka::Record request_record(const ReplayRequest& request, std::int32_t partition);
/// Returns nullopt unless the record is a valid request for this topic and group.
std::optional<ReplayRequest> request_in(const kafka::Record& record, const std::string& topic,
                                        const std::string& group);

std::string metadata_of(const ReplayState& state);
/// Returns nullopt for other metadata.
std::optional<ReplayState> state_in(std::string_view metadata);

/// Replaces any mark that the record has.
void set_mark(kafka::Record& record, const std::optional<ReplayMark>& mark);
std::optional<ReplayMark> mark_of(const kafka::Record& record);

}  // namespace skerry::events::internal
