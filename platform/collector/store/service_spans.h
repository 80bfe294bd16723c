// SPDX-License-Identifier: Apache-2.0
//
// ServiceSpans holds one service's segments, oldest first, and appends to the last one. TraceStore does the locking.
#pragma once

#include <deque>
#include <filesystem>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "platform/collector/store/segment.h"
#include "platform/collector/store/trace_query.h"

namespace skerry::platform::collector {

class ServiceSpans {
 public:
  explicit ServiceSpans(std::string name) : name_(std::move(name)) {}

  const std::string& name() const { return name_; }
  const std::deque<std::unique_ptr<Segment>>& segments() const { return segments_; }
  bool empty() const { return segments_.empty(); }
  std::uint64_t bytes() const { return bytes_; }
  std::uint64_t spans() const;
  std::chrono::system_clock::time_point last_written() const;

  void add(std::unique_ptr<Segment> segment);
  /// Appends to the last file; the caller has added one.
  Result<> append(const std::vector<Segment::Item>& items);
  /// Deletes the oldest file and returns its span count. Precondition: not empty().
  std::uint64_t forget_oldest();

  /// One span that matches a query.
  struct Match {
    const Segment* segment;
    const SpanIndex::Entry* entry;
    /// Copied from the entry because it is the sort key.
    std::uint64_t start;
    /// For equal start times, the span stored later compares greater.
    friend bool operator<(const Match& a, const Match& b) {
      if (a.start != b.start) return a.start < b.start;
      return std::pair(a.segment->number(), a.entry->offset) < std::pair(b.segment->number(), b.entry->offset);
    }
  };
  /// Returns the matching spans, ignoring tags, as a heap (std::pop_heap) with the latest on top, because a search
  /// examines only a few of many matches.
  std::vector<Match> matches(const TraceQuery& query) const;
  std::vector<Operation> operations() const;

 private:
  const std::string name_;
  std::deque<std::unique_ptr<Segment>> segments_;
  std::uint64_t bytes_ = 0;
};

/// True when the span has all tags.
bool has_tags(const StoredSpan& span, const std::vector<std::pair<std::string, std::string>>& tags);

}  // namespace skerry::platform::collector
