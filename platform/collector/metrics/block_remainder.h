// SPDX-License-Identifier: Apache-2.0
//
// What is left of a block after a deletion. A block is never changed, but replaced by one with this remainder, so
// deleted samples leave the disk at once and queries need not know about deletions.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/block.h"

namespace skerry::platform::collector::tsdb {

/// The series that satisfy any of the selectors, in ascending order.
std::vector<SeriesId> select_any(const LabelIndex& index, std::span<const std::vector<Matcher>> selectors);

class BlockRemainder {
 public:
  /// Reads the block, without the samples and exemplars of the `deleted` series within `range`. Call it once.
  Result<> read(const Block& block, const BlockIndex& index, std::span<const SeriesId> deleted, TimeRange range);
  /// Valid as long as this object.
  BlockContents contents() const;

 private:
  /// Returns false for malformed chunks.
  bool keep_chunks(std::string_view chunks, TimeRange erased, std::string& out);

  LabelIndex index_;
  std::vector<std::string> chunks_;
  std::string exemplars_;
  TimeRange range_ = kEmptyRange;
  std::uint64_t samples_ = 0;
};

}  // namespace skerry::platform::collector::tsdb
