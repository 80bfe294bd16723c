// SPDX-License-Identifier: Apache-2.0
//
// MemoryStorage keeps series in memory, without limits or retention, for evaluating queries and rules on given samples.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <shared_mutex>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::promql {

class MemoryStorage final : public SeriesStorage {
 public:
  /// Samples may arrive in any order. Returns false, and keeps the stored value, if the series has one for this time.
  bool add(const Labels& labels, Sample sample, const NativeHistogram* histogram = nullptr);
  void add_exemplar(const Labels& series, Exemplar exemplar);
  void add_metadata(MetricMetadata metadata);

  /// The visitors must not add to this storage.
  Result<> select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const override;
  Result<> select_within(MemoryBudget& budget, std::span<const Matcher> matchers, TimeRange range,
                         const HistogramVisitor& visit) const override;
  void select_labels(std::span<const Matcher> matchers, TimeRange range,
                     const std::function<void(const Labels&)>& visit) const override;
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher> matchers, TimeRange range) const override;
  std::vector<MetricMetadata> metadata() const override;
  Result<std::size_t> append(const std::string& service, std::span<const LabelledSample> samples) override;

 private:
  /// The arguments of a HistogramVisitor.
  struct Stored {
    std::vector<Sample> samples;
    std::vector<HistogramPtr> histograms;
  };

  mutable std::shared_mutex mutex_;
  std::map<Labels, Stored> series_;
  std::map<Labels, std::vector<Exemplar>> exemplars_;
  std::vector<MetricMetadata> metadata_;
};

}  // namespace skerry::platform::collector::promql
