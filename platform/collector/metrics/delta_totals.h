// SPDX-License-Identifier: Apache-2.0
//
// DeltaTotals adds up the values of OTLP's delta temporality, because PromQL expects cumulative series. The totals are
// only in memory: after a restart they begin at zero, which rate() treats as a counter reset.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/metrics_settings.h"

namespace skerry::platform::collector {

inline constexpr std::chrono::hours kDeltaIdleTimeout{1};
/// A total with more buckets gets a lower resolution. OpenTelemetry's SDKs use 160 of each sign.
inline constexpr std::size_t kMaxDeltaTotalBuckets = 320;
/// For all totals that are histograms.
inline constexpr std::size_t kMaxDeltaHistogramBytes = 512 * 1024 * 1024;

/// Thread-safe.
class DeltaTotals {
 public:
  struct Delta {
    /// Identifies the resource, scope and instrument. The deltas of several streams may add up in one series.
    std::uint64_t stream = 0;
    /// Nanoseconds since the Unix epoch. The start is 0 if it is unknown.
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    double value = 0;
    /// If not null, it takes the place of the value. Must be valid and exponential.
    HistogramPtr histogram = nullptr;
  };
  struct Total {
    Sample sample;
    /// The total before the delta, if no recent sample shows it. Without it, rate() would miss the delta.
    std::optional<Sample> before = {};
    /// A newer delta has been added, so the total at this time is unknown and nothing must be stored.
    bool is_outdated = false;
    /// For deltas that are histograms, these take the place of the values.
    HistogramPtr histogram = nullptr;
    HistogramPtr histogram_before = nullptr;
  };

  /// Applies the same series limits as the store.
  explicit DeltaTotals(MetricsSettings settings) : settings_(std::move(settings)) {}

  /// A delta that repeats or precedes one of its stream is taken for a retry, and is not added. One that only overlaps
  /// it is from another process with the same resource. Returns nullopt at a limit.
  std::optional<Total> add(const std::string& service, const Labels& series, const Delta& delta);
  /// Forgets the series that have had no delta for kDeltaIdleTimeout.
  void expire();
  /// `series` has the results of tsdb::series_hash().
  void forget(std::span<const std::uint64_t> series);

 private:
  /// The newest delta that one process has sent in a stream.
  struct Stream {
    std::uint64_t id = 0;
    std::uint64_t start = 0;
    std::uint64_t end = 0;

    bool operator==(const Stream&) const = default;
    bool follows(const Stream& other) const;
  };
  struct Entry {
    /// For a retry of a stream's newest delta. Its `before` is that of the first stream at that time.
    Total last;
    /// For a retry of the first delta.
    Stream first_stream;
    Total first;
    std::vector<Stream> streams;
    std::chrono::steady_clock::time_point received;

    std::size_t histogram_bytes() const;
  };

  Entry* entry_for(const std::string& service, std::uint64_t series);
  static void remember(Entry& entry, const Stream& stream);

  const MetricsSettings settings_;
  std::mutex mutex_;
  /// By service, then by the hash of the labels.
  std::map<std::string, std::unordered_map<std::uint64_t, Entry>> services_;
  std::size_t size_ = 0;
  std::size_t histogram_bytes_ = 0;
};

}  // namespace skerry::platform::collector
