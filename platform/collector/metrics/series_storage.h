// SPDX-License-Identifier: Apache-2.0
//
// Prometheus's data model, and the interface through which queries, rules and scrapes reach stored series.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/limits.h"
#include "platform/collector/metrics/labels.h"
#include "platform/collector/metrics/native_histogram.h"
#include "platform/collector/storage/memory_budget.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Milliseconds since the Unix epoch.
using Timestamp = std::int64_t;

/// Both ends are included.
struct TimeRange {
  Timestamp from = 0;
  Timestamp to = 0;
};

struct Sample {
  Timestamp time = 0;
  double value = 0;
};

/// The NaN that marks the end of a series, as in Prometheus.
inline constexpr std::uint64_t kStaleMarkerBits = 0x7ff0000000000002;
inline double stale_marker() { return std::bit_cast<double>(kStaleMarkerBits); }
inline bool is_stale_marker(double value) { return std::bit_cast<std::uint64_t>(value) == kStaleMarkerBits; }

/// A sample to append. What it points to must outlive the call.
struct LabelledSample {
  const Labels* labels = nullptr;
  Sample sample;
  /// If not null, it takes the place of the sample's value.
  const NativeHistogram* histogram = nullptr;
};

struct Exemplar {
  /// Usually trace_id and span_id.
  Labels labels;
  Sample sample;
};

struct SeriesExemplars {
  Labels series;
  std::vector<Exemplar> exemplars;
};

struct MetricMetadata {
  std::string name;
  /// "counter", "gauge", "histogram", "summary" or "unknown".
  std::string type;
  std::string help;
  std::string unit;
};

/// Thread-safe. The member functions may block on file I/O, so tasks must call them through blocking().
class SeriesStorage {
 public:
  /// Receives one series with its samples in time order, stale markers included. Both arguments are valid only during
  /// the call. An error ends the selection.
  using Visitor = std::function<Result<>(const Labels& labels, std::span<const Sample> samples)>;
  /// `histograms` is empty if all samples are floats. Otherwise it has an element for each sample, which is null for a
  /// float. The value of a histogram's sample is its count.
  using HistogramVisitor = std::function<Result<>(const Labels& labels, std::span<const Sample> samples,
                                                  std::span<const HistogramPtr> histograms)>;

  virtual ~SeriesStorage() = default;

  /// Visits the series that satisfy all matchers and have floats in the range, in no particular order. Leaves out
  /// native histograms.
  virtual Result<> select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const = 0;
  /// Like select(), but with native histograms. Takes the memory that it needs meanwhile from the budget of a query,
  /// and fails if that is spent.
  virtual Result<> select_within(MemoryBudget& /*budget*/, std::span<const Matcher> matchers, TimeRange range,
                                 const HistogramVisitor& visit) const {
    return select(matchers, range,
                  [&](const Labels& labels, std::span<const Sample> samples) { return visit(labels, samples, {}); });
  }
  /// The budget of a query that sets none.
  virtual std::size_t max_query_bytes() const { return kDefaultQueryBytes; }
  /// Like select(), but reads no samples, and may include series that only have samples near the range. An empty list
  /// of matchers selects every series. Among millions of series, one may be visited twice.
  virtual void select_labels(std::span<const Matcher> matchers, TimeRange range,
                             const std::function<void(const Labels&)>& visit) const = 0;
  virtual std::vector<SeriesExemplars> exemplars(std::span<const Matcher> matchers, TimeRange range) const = 0;
  virtual std::vector<MetricMetadata> metadata() const = 0;

  /// Returns how many samples were stored; the storage counts the others by reason. `service` is the owner whose quotas
  /// apply. Fails only on an I/O error.
  virtual Result<std::size_t> append(const std::string& service, std::span<const LabelledSample> samples) = 0;

 protected:
  /// The opposite of the default select_within(), for a storage that implements select() with its own.
  static HistogramVisitor floats_to(const Visitor& visit) {
    return [&visit](const Labels& labels, std::span<const Sample> samples, std::span<const HistogramPtr> histograms) {
      if (histograms.empty()) return visit(labels, samples);
      std::vector<Sample> floats;
      for (std::size_t i = 0; i < samples.size(); ++i) {
        if (histograms[i] == nullptr) floats.push_back(samples[i]);
      }
      return floats.empty() ? Result<>() : visit(labels, floats);
    };
  }
};

}  // namespace skerry::platform::collector
