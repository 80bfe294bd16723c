// SPDX-License-Identifier: Apache-2.0
//
// RuleStorage is the series store as rules see it. A rule that fails keeps its alerts and is reported, so reading fails
// if samples are missing by the collector's own fault, and writing fails if the rule's result is not stored whole.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_store.h"

namespace skerry::platform::collector {

class RuleStorage final : public SeriesStorage {
 public:
  /// `store` must outlive this object.
  explicit RuleStorage(SeriesStore& store) : store_(store) {}

  Result<> select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const override;
  Result<> select_within(MemoryBudget& budget, std::span<const Matcher> matchers, TimeRange range,
                         const HistogramVisitor& visit) const override;
  std::size_t max_query_bytes() const override { return store_.max_query_bytes(); }
  void select_labels(std::span<const Matcher> matchers, TimeRange range,
                     const std::function<void(const Labels&)>& visit) const override {
    store_.select_labels(matchers, range, visit);
  }
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher> matchers, TimeRange range) const override {
    return store_.exemplars(matchers, range);
  }
  std::vector<MetricMetadata> metadata() const override { return store_.metadata(); }
  /// `samples` is the result of one rule. Stores what it can, even if it fails.
  Result<std::size_t> append(const std::string& service, std::span<const LabelledSample> samples) override;

 private:
  SeriesStore& store_;
};

}  // namespace skerry::platform::collector
