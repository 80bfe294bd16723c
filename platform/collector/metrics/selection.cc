// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/selection.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "platform/collector/metrics/chunk.h"
#include "platform/collector/storage/allocation.h"

namespace skerry::platform::collector::tsdb {
namespace {

/// An entry and its node in the hash table.
constexpr std::size_t kSelectedSeriesBytes = 128;
/// A sample in a vector that has just grown, and in the visitor's working copies.
constexpr std::size_t kDecodedSampleBytes = 4 * sizeof(Sample);

// Of several samples with the same time, the first stays.
template <class T>
void put_in_order(std::vector<T>& samples) {
  std::vector<std::pair<Timestamp, std::size_t>> order(samples.size());
  for (std::size_t i = 0; i < samples.size(); ++i) order[i] = {samples[i].time, i};
  std::ranges::sort(order);
  std::vector<T> sorted;
  sorted.reserve(samples.size());
  for (const auto& [time, position] : order) {
    if (sorted.empty() || sorted.back().time != time) sorted.push_back(std::move(samples[position]));
  }
  samples = std::move(sorted);
}

// Gives each histogram a place among the floats. Returns the third argument of a HistogramVisitor.
std::vector<HistogramPtr> interleave(std::vector<Sample>& samples, std::vector<HistogramSample> decoded) {
  std::vector<HistogramPtr> histograms;
  if (decoded.empty()) return histograms;
  const std::vector<Sample> floats = std::exchange(samples, {});
  auto next = floats.begin();
  for (auto& [time, histogram] : decoded) {
    for (; next != floats.end() && next->time <= time; ++next) {
      if (next->time < time) samples.push_back(*next);
    }
    histograms.resize(samples.size());
    samples.push_back({time, histogram->count});
    histograms.push_back(std::move(histogram));
  }
  samples.insert(samples.end(), next, floats.end());
  histograms.resize(samples.size());
  return histograms;
}

}  // namespace

Selection::~Selection() {
  for (const Entry& entry : entries_) budget_.give_back(entry.bytes);
}

Selection::Entry& Selection::entry_for(const LabelIndex& index, SeriesId series) {
  const std::uint64_t hash = index.hash(series);
  for (auto [at, end] = by_hash_.equal_range(hash); at != end; ++at) {
    if (index.equals(series, entries_[at->second].labels)) return entries_[at->second];
  }
  by_hash_.emplace(hash, entries_.size());
  entries_.push_back({index.labels(series), {}});
  return entries_.back();
}

Result<> Selection::charge(Entry& entry, std::size_t more_bytes) {
  if (!budget_.take(more_bytes)) return fail(budget_.exceeded());
  entry.bytes += more_bytes;
  return {};
}

Result<> Selection::add(const LabelIndex& index, SeriesId series, std::string_view chunks) {
  if (chunks.empty()) return {};
  Entry& entry = entry_for(index, series);
  const std::size_t fixed_bytes = entry.bytes == 0 ? kSelectedSeriesBytes + entry.labels.memory_bytes() : 0;
  const std::size_t size = entry.chunks.size() + chunks.size();
  if (size <= entry.chunks.capacity()) {
    entry.chunks.append(chunks);
    return charge(entry, fixed_bytes);
  }
  // A string that grows by itself doubles, which would waste up to half of the budget.
  const std::size_t capacity = size + entry.chunks.size() / 4;
  const std::size_t more_bytes = allocated_bytes(capacity) - allocated_bytes(entry.chunks.capacity());
  if (Result<> charged = charge(entry, fixed_bytes + more_bytes); !charged) return charged;
  std::string grown;
  grown.reserve(capacity);
  grown.append(entry.chunks).append(chunks);
  entry.chunks.swap(grown);
  return {};
}

Result<> Selection::visit(TimeRange range, const SeriesStorage::HistogramVisitor& visitor) && {
  std::vector<Sample> samples;
  for (; !entries_.empty(); entries_.pop_front()) {
    Entry& entry = entries_.front();
    samples.clear();
    std::vector<HistogramSample> decoded;
    std::size_t bytes = 0;
    ChunkFindings findings;
    if (!decode_chunks(entry.chunks, range, samples, budget_.left() / kDecodedSampleBytes, &findings) ||
        (findings.has_histograms && !decode_histogram_chunks(entry.chunks, range, decoded, bytes, budget_.left()))) {
      return fail(Error::data_loss("the samples of {} are damaged", entry.labels.to_string()));
    }
    // This fails if the decoding has stopped early.
    if (Result<> charged = charge(entry, bytes + samples.size() * kDecodedSampleBytes); !charged) return charged;
    if (!findings.is_in_order) {
      put_in_order(samples);
      put_in_order(decoded);
    }
    const std::vector<HistogramPtr> histograms = interleave(samples, std::move(decoded));
    if (!samples.empty()) {
      if (Result<> visited = visitor(entry.labels, samples, histograms); !visited) return visited;
    }
    budget_.give_back(entry.bytes);
  }
  return {};
}

}  // namespace skerry::platform::collector::tsdb
