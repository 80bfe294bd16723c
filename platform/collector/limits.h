// SPDX-License-Identifier: Apache-2.0
//
// Limits on the disk space and memory that the collector uses. They are set through CollectorOptions.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace skerry::platform::collector {

struct TraceStoreOptions {
  /// Disk quota per service. A service that exceeds it loses its own oldest spans.
  std::uint64_t service_quota_bytes = 32 * 1024 * 1024;
  /// Disk quota for all services together. When it is exceeded, the largest service loses its oldest spans first.
  std::uint64_t total_quota_bytes = 128 * 1024 * 1024;
  /// At this limit, a new service replaces the longest-idle service if that one has been idle for `stale_after`.
  /// Otherwise the new service's spans are rejected.
  std::size_t max_services = 256;
  std::chrono::seconds stale_after = std::chrono::hours(1);
};

inline constexpr std::size_t kMaxExportsInProgress = 32;

struct OtlpReceiverOptions {
  /// The number of export requests that are read, decoded and stored concurrently. Further requests are rejected (503
  /// with Retry-After, or UNAVAILABLE), so exporters that outpace the disk queue on their side and memory stays
  /// bounded.
  std::size_t max_exports_in_progress = kMaxExportsInProgress;
};

}  // namespace skerry::platform::collector
