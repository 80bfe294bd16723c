// SPDX-License-Identifier: Apache-2.0
//
// SpanIndex is the in-memory index of one segment: about 70 bytes per span, in file order and chained by trace.
// Operation names are interned. It is built from the fixed part of each record and does no I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/collector/traces/store/segment_format.h"

namespace skerry::platform::collector {

class SpanIndex {
 public:
  struct Entry {
    /// The low half of the trace ID. May collide, so readers must compare the span's full ID.
    std::uint64_t trace = 0;
    std::uint64_t span = 0;
    /// 0 for the root of a trace.
    std::uint64_t parent = 0;
    /// Start in Unix nanoseconds; duration in nanoseconds.
    std::uint64_t start = 0;
    std::uint64_t duration = 0;
    /// Where the record begins in the file.
    std::uint32_t offset = 0;
    std::uint32_t operation = 0;
    std::uint32_t origin = 0;
    std::uint32_t next_of_bucket = 0;
    std::uint8_t flags = 0;
  };

  void add(const SpanKey& key, std::uint32_t offset);
  /// Saves add() from growing and rehashing, up to this many spans in all.
  void reserve(std::size_t spans);

  const std::vector<Entry>& entries() const { return entries_; }
  /// The earliest and the latest start of a span.
  std::uint64_t min_start() const { return min_start_; }
  std::uint64_t max_start() const { return max_start_; }
  const std::string& operation(const Entry& entry) const { return operations_[entry.operation]; }
  const std::vector<std::string>& operations() const { return operations_; }
  /// Returns the operation's index in this file, or nullopt if absent.
  std::optional<std::uint32_t> find_operation(std::string_view name) const;

  /// Calls visit(entry) for each span whose trace may be `trace`, latest first.
  template <class F>
  void for_each_of_trace(const telemetry::TraceId& trace, F visit) const {
    if (buckets_.empty()) return;
    const std::uint64_t wanted = trace.low_bits();
    for (std::uint32_t at = buckets_[bucket_of(wanted)]; at != kNone; at = entries_[at].next_of_bucket) {
      if (entries_[at].trace == wanted) visit(entries_[at]);
    }
  }

 private:
  static constexpr std::uint32_t kNone = ~std::uint32_t{0};
  struct HashName {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return std::hash<std::string_view>()(name); }
  };
  // Some clients use non-random IDs; the multiplication mixes all bits into the high ones.
  std::size_t bucket_of(std::uint64_t trace) const { return trace * 0x9E3779B97F4A7C15U >> 32 & (buckets_.size() - 1); }
  std::uint32_t intern(std::string_view name);
  void link(std::uint32_t at);
  void grow_buckets(std::size_t spans);

  std::vector<Entry> entries_;
  std::uint64_t min_start_ = ~std::uint64_t{0};
  std::uint64_t max_start_ = 0;
  // Hash chain heads. The size is a power of two and at least the number of entries.
  std::vector<std::uint32_t> buckets_;
  std::vector<std::string> operations_;
  std::unordered_map<std::string, std::uint32_t, HashName, std::equal_to<>> operation_numbers_;
};

}  // namespace skerry::platform::collector
