// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/replay_control.h"

#include <algorithm>

#include "skerry/base/clock.h"
#include "skerry/events/storage/wall_clock.h"

namespace skerry::events::internal {

void ReplayControl::assign(const kafka::PartitionOffset& committed) {
  partitions_.try_emplace(committed.partition,
                          Partition{.start = committed.offset, .state = state_in(committed.metadata)});
}

void ReplayControl::forget(const kafka::TopicPartition& partition) {
  if (const auto found = partitions_.find(partition); found != partitions_.end()) found->second = {};
}

void ReplayControl::mark(kafka::Record& record) const {
  set_mark(record, std::nullopt);
  const auto found = partitions_.find(record.where());
  if (found == partitions_.end() || !found->second.state) return;
  const ReplayState& state = *found->second.state;
  if (state.cancelled_at || record.offset < state.from || record.offset >= state.until) return;
  ReplayMark mark{.id = state.replay.id};
  if (record.offset < state.processed) {
    // The inbox forgets an id when it was handled too long ago, and no record is handled before it is written.
    const bool remembered =
        parts_.store != nullptr && to_ms(record.timestamp) > to_ms(system_now() - parts_.inbox_retention);
    mark.past = remembered ? ReplayMark::Past::kProcessed : ReplayMark::Past::kHandled;
  }
  set_mark(record, mark);
}

std::string ReplayControl::metadata(const kafka::TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  return found != partitions_.end() && found->second.state ? metadata_of(*found->second.state) : std::string();
}

// The timestamp recognizes a new request in a re-created retry topic.
bool ReplayControl::is_new(const kafka::TopicPartition& partition, const Order& order) const {
  const std::optional<ReplayState>& state = partitions_.at(partition).state;
  if (order.request.cancel && (!state || state->cancelled_at || state->replay.id != order.request.replay.id)) {
    return false;
  }
  return !state || order.position.offset > state->request_offset || to_ms(order.timestamp) > state->request_ms;
}

std::int64_t ReplayControl::carry_out(const kafka::TopicPartition& partition, const Order& order,
                                      std::optional<std::int64_t> unfinished, std::int64_t end) {
  Partition& owned = partitions_.at(partition);
  const ReplayRequest& request = order.request;
  const std::int64_t reached = std::max(unfinished.value_or(owned.start), request.first);
  // An earlier replay may still be behind the position that the group had before it.
  ReplayState state = owned.state.value_or(ReplayState());
  state.processed = std::max(state.processed, reached);
  state.request_offset = std::max(state.request_offset, order.position.offset);
  state.request_ms = std::max(state.request_ms, to_ms(order.timestamp));
  if (request.cancel) {
    state.cancelled_at = reached;
    owned.start = state.processed;
  } else {
    state.replay = request.replay;
    state.from = request.from;
    state.until = std::max({state.until, state.processed, request.from, request.end, end});
    state.handles_again = parts_.topics.at(partition.topic).options.on_replay != OnReplay::kSkipHandled;
    state.has_inbox = parts_.store != nullptr;
    state.cancelled_at.reset();
    owned.start = std::min(state.from, state.processed);
  }
  owned.state = std::move(state);
  return owned.start;
}

}  // namespace skerry::events::internal
