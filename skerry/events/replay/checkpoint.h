// SPDX-License-Identifier: Apache-2.0
//
// A checkpoint is a group's place in one partition, as its database knows it. It is stored before the offset is
// committed, and the commit's metadata carries its serial number. A database with a lower number than the broker has
// therefore gone back in time. Offsets could not tell, since replays, operators and older versions move them too.
// Does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/kafka/record.h"

namespace skerry::events::internal {

struct Checkpoint {
  std::int64_t serial = 0;
  std::int64_t next_offset = 0;
  /// If gap_end is positive, the database may lack the effects of the offsets [gap_first, gap_end).
  std::int64_t gap_first = 0;
  std::int64_t gap_end = 0;
  /// The replay that had begun before the gap was found, and so cannot close it.
  std::string gap_replay = {};

  std::int64_t missing() const { return gap_end > 0 ? gap_end - gap_first : 0; }
};

/// Returns the checkpoint that follows `stored` when the group is at `place`. `serial` is the highest number that the
/// database is known to have had.
Checkpoint next_checkpoint(const Checkpoint& stored, std::int64_t serial, const kafka::PartitionOffset& place);

/// Widens the gap by offsets that the broker deleted before the group, which is at `place`, had read them.
void add_lost_offsets(Checkpoint& checkpoint, std::int64_t first, std::int64_t end,
                      const kafka::PartitionOffset& place);

/// `metadata` is empty or a result of metadata_of(), and stays readable by state_in().
std::string with_serial(std::string_view metadata, std::int64_t serial);
/// 0 for metadata without a number.
std::int64_t serial_in(std::string_view metadata);

}  // namespace skerry::events::internal
