// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/memory_storage.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace skerry::platform::collector::promql {
namespace {

std::span<const Sample> samples_within(const std::vector<Sample>& samples, TimeRange range) {
  const auto first = std::ranges::lower_bound(samples, range.from, {}, &Sample::time);
  return {first, std::ranges::upper_bound(first, samples.end(), range.to, {}, &Sample::time)};
}

}  // namespace

bool MemoryStorage::add(const Labels& labels, Sample sample, const NativeHistogram* histogram) {
  const std::unique_lock lock(mutex_);
  auto& [samples, histograms] = series_[labels];
  const auto place = std::ranges::lower_bound(samples, sample.time, {}, &Sample::time);
  if (place != samples.end() && place->time == sample.time) return false;
  if (histogram != nullptr) sample.value = histogram->count;
  if (histogram != nullptr || !histograms.empty()) {
    histograms.resize(samples.size());
    histograms.insert(histograms.begin() + (place - samples.begin()),
                      histogram != nullptr ? std::make_shared<const NativeHistogram>(*histogram) : nullptr);
  }
  samples.insert(place, sample);
  return true;
}

void MemoryStorage::add_exemplar(const Labels& series, Exemplar exemplar) {
  const std::unique_lock lock(mutex_);
  exemplars_[series].push_back(std::move(exemplar));
}

void MemoryStorage::add_metadata(MetricMetadata metadata) {
  const std::unique_lock lock(mutex_);
  metadata_.push_back(std::move(metadata));
}

Result<> MemoryStorage::select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const {
  MemoryBudget unused(0);
  return select_within(unused, matchers, range, floats_to(visit));
}

Result<> MemoryStorage::select_within(MemoryBudget&, std::span<const Matcher> matchers, TimeRange range,
                                      const HistogramVisitor& visit) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [labels, series] : series_) {
    if (!matches_all(matchers, labels)) continue;
    const std::span<const Sample> selected = samples_within(series.samples, range);
    if (selected.empty()) continue;
    std::span<const HistogramPtr> histograms = series.histograms;
    if (!histograms.empty()) {
      histograms =
          histograms.subspan(static_cast<std::size_t>(selected.data() - series.samples.data()), selected.size());
    }
    if (Result<> visited = visit(labels, selected, histograms); !visited) return visited;
  }
  return {};
}

void MemoryStorage::select_labels(std::span<const Matcher> matchers, TimeRange range,
                                  const std::function<void(const Labels&)>& visit) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [labels, series] : series_) {
    if (matches_all(matchers, labels) && !samples_within(series.samples, range).empty()) visit(labels);
  }
}

std::vector<SeriesExemplars> MemoryStorage::exemplars(std::span<const Matcher> matchers, TimeRange range) const {
  const std::shared_lock lock(mutex_);
  std::vector<SeriesExemplars> found;
  for (const auto& [labels, exemplars] : exemplars_) {
    if (!matches_all(matchers, labels)) continue;
    SeriesExemplars selected{labels, exemplars};
    std::erase_if(selected.exemplars,
                  [&](const Exemplar& one) { return one.sample.time < range.from || one.sample.time > range.to; });
    if (!selected.exemplars.empty()) found.push_back(std::move(selected));
  }
  return found;
}

std::vector<MetricMetadata> MemoryStorage::metadata() const {
  const std::shared_lock lock(mutex_);
  return metadata_;
}

Result<std::size_t> MemoryStorage::append(const std::string&, std::span<const LabelledSample> samples) {
  std::size_t stored = 0;
  for (const LabelledSample& one : samples) stored += add(*one.labels, one.sample, one.histogram) ? 1U : 0U;
  return stored;
}

}  // namespace skerry::platform::collector::promql
