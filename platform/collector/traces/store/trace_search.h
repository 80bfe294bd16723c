// SPDX-License-Identifier: Apache-2.0
//
// TraceSearch finds the latest traces that match a query. It receives a service's segments one at a time, in descending
// order of their latest span, and tells the caller when the remaining ones cannot change the result.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/traces/store/segment_summary.h"
#include "platform/collector/traces/store/trace_query.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

/// Whether the span meets one of TraceQuery::tags.
bool has_tag(const StoredSpan& stored, std::string_view key, std::string_view value);

class TraceSearch {
 public:
  /// A trace and its latest matching span.
  struct Hit {
    telemetry::TraceId id;
    std::uint64_t start = 0;
    std::uint64_t segment = 0;
    std::uint32_t offset = 0;
  };

  /// `query` must outlive the search. Precondition: its limit is positive.
  TraceSearch(const TraceQuery& query, std::size_t max_inspected);

  /// Whether spans that started at `max_start` or earlier can be skipped.
  bool is_complete(std::uint64_t max_start) const;
  bool may_match(const SegmentSummary& summary) const;
  /// Whether a segment's file has one of the query's needles. If so, add() that segment next.
  bool may_match(disk::Disk& disk, const std::string& path);
  void add(const Segment& segment);

  /// Latest first. For equal start times, the span that was stored later comes first.
  const std::vector<Hit>& hits() const { return hits_; }

 private:
  std::vector<const SpanIndex::Entry*> candidates(const Segment& segment) const;
  bool matches_decoded(const Segment& segment, const SpanIndex::Entry& entry) const;
  bool has_needle(std::string_view lower_bytes) const;
  bool may_have_needle(const SpanIndex& index, const SpanIndex::Entry& entry) const;

  const TraceQuery& query_;
  const bool errors_only_;
  const std::size_t max_inspected_;
  /// Both in lower case. The second is the file that may_match() read last.
  std::vector<std::string> needles_;
  std::string file_bytes_;
  std::vector<Hit> hits_;
  std::size_t inspected_ = 0;
};

}  // namespace skerry::platform::collector
