// SPDX-License-Identifier: Apache-2.0
//
// Limits on the disk space and memory that the collector uses. They are set through CollectorOptions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

namespace skerry::platform::collector {

/// The default of telemetry.queries.max_memory. It leaves room below 512 MB for what the allocator adds.
inline constexpr std::size_t kDefaultQueryBytes = 384 * 1024 * 1024;

inline constexpr std::size_t kDefaultSpansPerTrace = 20'000;
/// The upper bound of TraceStoreOptions::max_span_bytes.
inline constexpr std::size_t kMaxSpanBytes = 2 * 1024 * 1024;
/// The maximum number of spans in all traces of one search result.
inline constexpr std::size_t kMaxSpansPerSearch = 500'000;

/// One service's exceptions from TraceStoreOptions.
struct ServiceTraceOptions {
  std::optional<std::uint64_t> quota_bytes = {};
  std::optional<std::chrono::milliseconds> retention = {};
};

struct TraceStoreOptions {
  /// Disk quota per service. A service that exceeds it loses its own oldest spans.
  std::uint64_t service_quota_bytes = 2ULL * 1024 * 1024 * 1024;
  /// Disk quota for all services together. When it is exceeded, the largest service loses its oldest spans first.
  std::uint64_t total_quota_bytes = 8ULL * 1024 * 1024 * 1024;
  /// At this limit, a new service replaces the longest-idle service if that one has been idle for `stale_after`.
  /// Otherwise the new service's spans are rejected. Those in `services` always have a place, and keep it.
  std::size_t max_services = 256;
  std::chrono::seconds stale_after = std::chrono::hours(1);
  /// Counted from the arrival of a span, so a sender's clock does not matter.
  std::chrono::milliseconds retention = std::chrono::days(7);
  /// While the disk has less free space, the store does not grow: new spans replace old ones.
  std::uint64_t min_free_bytes = 512 * 1024 * 1024;
  std::map<std::string, ServiceTraceOptions, std::less<>> services = {};
  /// The memory for the spans of one query and their response. Further spans are left out, and the trace says so.
  std::size_t max_query_bytes = kDefaultQueryBytes;
  /// A query leaves out the further spans of a trace. They stay stored.
  std::size_t max_spans_per_trace = kDefaultSpansPerTrace;
  /// A larger span is rejected. At most kMaxSpanBytes.
  std::size_t max_span_bytes = 128 * 1024;
};

inline constexpr std::size_t kMaxExportsInProgress = 32;

struct OtlpReceiverOptions {
  /// The number of export requests that are decoded and stored concurrently. Further requests are rejected (503
  /// with Retry-After, or UNAVAILABLE), so exporters that outpace the disk queue on their side and memory stays
  /// bounded.
  std::size_t max_exports_in_progress = kMaxExportsInProgress;
};

}  // namespace skerry::platform::collector
