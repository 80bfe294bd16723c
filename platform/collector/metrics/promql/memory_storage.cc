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

bool MemoryStorage::add(const Labels& labels, Sample sample) {
  const std::unique_lock lock(mutex_);
  std::vector<Sample>& samples = series_[labels];
  const auto place = std::ranges::lower_bound(samples, sample.time, {}, &Sample::time);
  if (place != samples.end() && place->time == sample.time) return false;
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
  const std::shared_lock lock(mutex_);
  for (const auto& [labels, samples] : series_) {
    if (!matches_all(matchers, labels)) continue;
    const std::span<const Sample> selected = samples_within(samples, range);
    if (selected.empty()) continue;
    if (Result<> visited = visit(labels, selected); !visited) return visited;
  }
  return {};
}

void MemoryStorage::select_labels(std::span<const Matcher> matchers, TimeRange range,
                                  const std::function<void(const Labels&)>& visit) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [labels, samples] : series_) {
    if (matches_all(matchers, labels) && !samples_within(samples, range).empty()) visit(labels);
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
  for (const LabelledSample& one : samples) stored += add(*one.labels, one.sample) ? 1U : 0U;
  return stored;
}

}  // namespace skerry::platform::collector::promql
