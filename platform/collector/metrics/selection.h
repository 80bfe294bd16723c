// SPDX-License-Identifier: Apache-2.0
//
// Selection gathers the compressed chunks of a query's series from heads and blocks, and then decodes one series at a
// time. It needs no lock and no open file while the query consumes the samples.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <unordered_map>

#include "platform/collector/metrics/label_index.h"
#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::tsdb {

class Selection {
 public:
  /// `budget` must outlive the selection. The member functions fail with RESOURCE_EXHAUSTED when it is spent.
  explicit Selection(MemoryBudget& budget) : budget_(budget) {}
  ~Selection();
  Selection(const Selection&) = delete;
  Selection& operator=(const Selection&) = delete;

  Result<> add(const LabelIndex& index, SeriesId series, std::string_view chunks);
  /// Frees each series after its visit. If several sources have a sample at the same time, only one is
  /// visited.
  Result<> visit(TimeRange range, const SeriesStorage::HistogramVisitor& visitor) &&;

 private:
  struct Entry {
    Labels labels;
    std::string chunks;
    /// What it has taken from the budget.
    std::size_t bytes = 0;
  };
  Entry& entry_for(const LabelIndex& index, SeriesId series);
  Result<> charge(Entry& entry, std::size_t more_bytes);

  MemoryBudget& budget_;
  std::deque<Entry> entries_;
  std::unordered_multimap<std::uint64_t, std::size_t> by_hash_;
};

}  // namespace skerry::platform::collector::tsdb
