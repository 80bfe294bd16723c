// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/replay/replay_format.h"

#include <algorithm>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/json.h"

namespace skerry::events::internal {

BOOST_DESCRIBE_STRUCT(ReplayName, (), (id, requested_ms, since_ms, partitions))
BOOST_DESCRIBE_STRUCT(ReplayRequest, (), (topic, group, cancel, replay, first, from, end))
BOOST_DESCRIBE_STRUCT(ReplayState, (),
                      (replay, from, processed, until, handles_again, cancelled_at, request_offset, request_ms,
                       has_inbox))

namespace {

constexpr std::string_view kReplayRequestHeader = "skerry_replay_request";
// Its value is the digit of ReplayMark::Past, then the id.
constexpr std::string_view kReplayMarkHeader = "skerry_replay";

// An id becomes part of a name in the inbox, and of the metadata.
bool is_replay_id(std::string_view id) {
  constexpr std::size_t kMaxIdBytes = 64;
  return !id.empty() && id.size() <= kMaxIdBytes && hex_decode(id).has_value();
}

bool is_valid_name(const ReplayName& name) { return is_replay_id(name.id) && name.partitions <= kMaxReplayPartitions; }

}  // namespace

// The key is there for retry topics that an operator has made compacted; it is never used twice.
kafka::Record request_record(const ReplayRequest& request, std::int32_t partition) {
  return {.topic = request.topic,
          .partition = partition,
          .key = (request.cancel ? "cancel " : "replay ") + request.replay.id,
          .value = to_json(request),
          .headers = {{std::string(kReplayRequestHeader), "1"}}};
}

std::optional<ReplayRequest> request_in(const kafka::Record& record, const std::string& topic,
                                        const std::string& group) {
  if (record.header(kReplayRequestHeader) == nullptr || record.header("dlq_redrive") != nullptr) return std::nullopt;
  Result<ReplayRequest> request = parse_json<ReplayRequest>(record.value.value_or(""));
  if (!request || request->topic != topic || request->group != group) return std::nullopt;
  if (!is_valid_name(request->replay) || std::min({request->first, request->from, request->end}) < 0) {
    return std::nullopt;
  }
  return *std::move(request);
}

std::string metadata_of(const ReplayState& state) { return to_json(state); }

std::optional<ReplayState> state_in(std::string_view metadata) {
  if (metadata.empty()) return std::nullopt;
  Result<ReplayState> state = parse_json<ReplayState>(metadata);
  if (!state || !is_valid_name(state->replay) || state->from < 0 || state->until < state->from) return std::nullopt;
  return *std::move(state);
}

void set_mark(kafka::Record& record, const std::optional<ReplayMark>& mark) {
  std::erase_if(record.headers, [](const kafka::Header& header) { return header.name == kReplayMarkHeader; });
  if (!mark) return;
  record.headers.push_back({std::string(kReplayMarkHeader), std::to_string(static_cast<int>(mark->past)) + mark->id});
}

std::optional<ReplayMark> mark_of(const kafka::Record& record) {
  const std::string* value = record.header(kReplayMarkHeader);
  if (value == nullptr || value->find_first_of("012") != 0 || !is_replay_id(value->substr(1))) return std::nullopt;
  return ReplayMark{.id = value->substr(1), .past = static_cast<ReplayMark::Past>(value->front() - '0')};
}

}  // namespace skerry::events::internal
