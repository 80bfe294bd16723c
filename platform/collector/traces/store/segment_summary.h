// SPDX-License-Identifier: Apache-2.0
//
// The summary of a sealed segment and its file format, as pure functions. A summary is derived data: the store rebuilds
// a missing or damaged one from its segment. All numbers are little-endian.
//
//   file     = "SKERRYSU" version:u32 traces-length:u32 traces contents
//   traces   = fingerprint:u32* crc32c:u32                               (sorted, one for each trace)
//   contents = service segment-bytes:u64 spans:u64 min-start:u64 max-start:u64 written:u64
//              count:u32 (name kind:u8 failed:u8 max-duration:u64)*      (operations)
//              count:u32 (version first-start:u64 last-start:u64)*       (releases)
//              crc32c:u32
//
// A string is length:u32 followed by its bytes. A lookup by ID reads only `traces`; startup and searches read only
// `contents`.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/traces/store/segment.h"
#include "platform/collector/traces/store/trace_query.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kSummaryHeaderBytes = 16;

struct OperationSummary {
  std::string name;
  std::uint8_t kind = 0;
  /// Whether a search for error=true may find one of its spans.
  bool failed = false;
  std::uint64_t max_duration = 0;
  friend bool operator==(const OperationSummary&, const OperationSummary&) = default;
};

struct SegmentSummary {
  std::string service;
  std::uint64_t segment_bytes = 0;
  std::uint64_t spans = 0;
  std::uint64_t min_start = 0;
  std::uint64_t max_start = 0;
  /// When the segment's retention begins.
  std::chrono::system_clock::time_point written;
  std::vector<OperationSummary> operations;
  std::vector<Release> releases;
  friend bool operator==(const SegmentSummary&, const SegmentSummary&) = default;
};

SegmentSummary summarize(const Segment& segment);

/// Returns the whole file.
std::string encode_summary(const SegmentSummary& summary, const SpanIndex& index);
/// Returns the length of the `traces` part, or nullopt if `header` is not the start of a summary of this version.
std::optional<std::uint32_t> decode_summary_header(std::string_view header);
/// Returns nullopt if the `contents` part is damaged.
std::optional<SegmentSummary> decode_summary(std::string_view contents);
/// Returns false only if the `traces` part is intact and has none of the IDs.
bool summary_may_hold_any(std::string_view traces, std::span<const telemetry::TraceId> ids);

}  // namespace skerry::platform::collector
