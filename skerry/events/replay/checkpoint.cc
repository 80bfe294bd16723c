// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/replay/checkpoint.h"

#include <algorithm>

#include "skerry/base/json.h"
#include "skerry/events/replay/replay_format.h"

namespace skerry::events::internal {
namespace {

// Anybody can write metadata, and counting on from it must not overflow.
constexpr std::int64_t kMaxCheckpointSerial = std::int64_t{1} << 53;

struct CheckpointMetadata {
  std::int64_t skerry_checkpoint = 0;
};
BOOST_DESCRIBE_STRUCT(CheckpointMetadata, (), (skerry_checkpoint))

// A replay from the beginning recovers all that can be recovered, even if the topic has lost the start of the gap.
bool closes_gap(const ReplayState& state, std::int64_t offset, const Checkpoint& stored) {
  return state.replay.id != stored.gap_replay && (state.from <= stored.gap_first || state.replay.since_ms == 0) &&
         state.cancelled_at.value_or(offset) >= std::min(stored.gap_end, state.until);
}

}  // namespace

Checkpoint next_checkpoint(const Checkpoint& stored, std::int64_t serial, const kafka::PartitionOffset& place) {
  const std::optional<ReplayState> state = state_in(place.metadata);
  Checkpoint next = stored;
  next.serial = std::max(stored.serial, serial) + 1;
  // A replay repeats what the database has already, unless there is a gap.
  next.next_offset = std::max(place.offset, state ? state->processed : 0);
  if (stored.serial >= serial) {
    if (state && closes_gap(*state, place.offset, stored)) next.gap_end = 0;
    return next;
  }
  next.gap_replay = state ? state->replay.id : std::string();
  if (next.next_offset == stored.next_offset) return next;
  // Only a re-created topic is behind the database.
  const std::int64_t first = next.next_offset > stored.next_offset ? stored.next_offset : 0;
  next.gap_first = stored.gap_end > 0 ? std::min(stored.gap_first, first) : first;
  next.gap_end = next.next_offset;
  return next;
}

void add_lost_offsets(Checkpoint& checkpoint, std::int64_t first, std::int64_t end,
                      const kafka::PartitionOffset& place) {
  const std::optional<ReplayState> state = state_in(place.metadata);
  checkpoint.gap_replay = state ? state->replay.id : std::string();
  checkpoint.gap_first = checkpoint.gap_end > 0 ? std::min(checkpoint.gap_first, first) : first;
  checkpoint.gap_end = std::max(checkpoint.gap_end, end);
}

std::string with_serial(std::string_view metadata, std::int64_t serial) {
  std::string text = to_json(CheckpointMetadata{serial});
  if (metadata.empty()) return text;
  text.back() = ',';
  return text.append(metadata.substr(1));
}

std::int64_t serial_in(std::string_view metadata) {
  const Result<CheckpointMetadata> read = parse_json<CheckpointMetadata>(metadata);
  return read ? std::clamp<std::int64_t>(read->skerry_checkpoint, 0, kMaxCheckpointSerial) : 0;
}

}  // namespace skerry::events::internal
