// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/delta_totals.h"

#include <algorithm>
#include <cmath>

#include "platform/collector/metrics/label_index.h"
#include "platform/collector/metrics/write_report.h"
#include "skerry/base/clock.h"

namespace skerry::platform::collector {
namespace {

/// Beyond this, a series forgets the stream that has been silent longest, and would not recognize its retry.
constexpr std::size_t kMaxStreamsPerSeries = 64;
/// Some SDKs begin a delta at the end of the previous one, however long ago that was. A delta that is longer than
/// queries look back is taken to cover the SDKs' default export interval.
constexpr Timestamp kMaxDeltaSpan = 5 * 60 * 1000;
constexpr Timestamp kDefaultExportInterval = 60 * 1000;

Timestamp delta_time(std::uint64_t nanoseconds) { return static_cast<Timestamp>(nanoseconds / 1'000'000); }

// `previous` has the time 0 for a new series.
DeltaTotals::Total total_after(Sample previous, const DeltaTotals::Delta& delta) {
  // Another stream may have written this millisecond or a later one.
  const Timestamp time = std::max(delta_time(delta.end), previous.time + 1);
  // NaN or infinity would spoil the total for good.
  DeltaTotals::Total total{.sample = {time, previous.value + (std::isfinite(delta.value) ? delta.value : 0)}};
  Timestamp start = std::max(delta_time(delta.start), previous.time);
  if (start == 0) return total;
  if (time - start >= kMaxDeltaSpan) start = time - kDefaultExportInterval;
  // A delta may be shorter than a millisecond.
  const Timestamp before = std::min(start + 1, time - 1);
  if (start > previous.time && before > previous.time) total.before = Sample{before, previous.value};
  return total;
}

// `previous` is null for a new series.
void add_histogram_to(DeltaTotals::Total& total, const HistogramPtr& previous, const NativeHistogram& delta) {
  NativeHistogram sum = delta;
  if (!std::isfinite(sum.sum)) sum.sum = 0;
  if (previous != nullptr) {
    // An SDK may give an empty point any scale.
    if (sum.buckets() == 0) sum.schema = previous->schema;
    NativeHistogram earlier = *previous;
    if (earlier.buckets() == 0) earlier.schema = sum.schema;
    add(sum, earlier);
  }
  shrink(sum, kMaxDeltaTotalBuckets);
  // A copy has no spare capacity.
  total.histogram = std::make_shared<const NativeHistogram>(sum);
  if (!total.before) return;
  total.histogram_before = previous != nullptr ? previous : std::make_shared<const NativeHistogram>(emptied(sum));
}

}  // namespace

std::size_t DeltaTotals::Entry::histogram_bytes() const {
  std::size_t bytes = 0;
  for (const HistogramPtr* held : {&last.histogram, &last.histogram_before, &first.histogram}) {
    bytes += *held != nullptr ? (*held)->memory_bytes() : 0;
  }
  return bytes;
}

DeltaTotals::Entry* DeltaTotals::entry_for(const std::string& service, std::uint64_t series) {
  const bool has_place =
      services_.size() < settings_.max_services || services_.contains(service) || settings_.services.contains(service);
  const std::string owner = has_place ? service : std::string(kOtherServices);
  // A service that gets a place of its own takes its totals along.
  const auto others = services_.find(std::string(kOtherServices));
  auto& totals = services_[owner];
  if (has_place && others != services_.end()) totals.insert(others->second.extract(series));
  if (const auto found = totals.find(series); found != totals.end()) return &found->second;
  if (totals.size() >= settings_.max_series_of(owner)) return nullptr;
  if (size_ >= settings_.max_total_series && totals.size() >= settings_.guaranteed_series()) return nullptr;
  ++size_;
  return &totals[series];
}

// Some senders give all their deltas the same start, or none.
bool DeltaTotals::Stream::follows(const Stream& other) const {
  return id == other.id && end > other.end && (start >= other.end || start == other.start);
}

void DeltaTotals::remember(Entry& entry, const Stream& stream) {
  std::erase_if(entry.streams, [&](const Stream& known) { return stream.follows(known); });
  if (entry.streams.size() >= kMaxStreamsPerSeries) {
    entry.streams.erase(std::ranges::min_element(entry.streams, {}, &Stream::end));
  }
  entry.streams.push_back(stream);
}

std::optional<DeltaTotals::Total> DeltaTotals::add(const std::string& service, const Labels& series,
                                                   const Delta& delta) {
  const Timestamp now = sample_time_now();
  // The store drops such a sample. Its time must not make the following ones look like retries.
  if (const Timestamp end = delta_time(delta.end);
      end > now + kMaxSampleSkew || end < now - settings_.retention.count()) {
    return Total{.sample = {end, delta.value}, .histogram = delta.histogram};
  }
  const std::uint64_t hash = tsdb::series_hash(series);
  const std::scoped_lock lock(mutex_);
  Entry* const entry = entry_for(service, hash);
  if (entry == nullptr) return std::nullopt;
  entry->received = steady_now();
  // The clock has been set back.
  if (entry->last.sample.time > now + kMaxSampleSkew) {
    entry->last.sample.time = 0;
    entry->streams.clear();
  }
  const bool is_first = entry->streams.empty();
  const Stream stream{delta.stream, delta.start, delta.end};
  if (std::ranges::find(entry->streams, stream) != entry->streams.end()) return entry->last;
  if (std::ranges::any_of(entry->streams, [&](const Stream& known) { return known.follows(stream); })) {
    return stream == entry->first_stream ? entry->first : Total{.sample = {}, .is_outdated = true};
  }
  Total total = total_after(entry->last.sample, delta);
  if (delta.histogram != nullptr) {
    const HistogramPtr& previous = entry->last.histogram;
    add_histogram_to(total, previous, *delta.histogram);
    const bool grows = previous == nullptr || total.histogram->memory_bytes() > previous->memory_bytes();
    if (grows && histogram_bytes_ >= kMaxDeltaHistogramBytes) return std::nullopt;
  }
  remember(*entry, stream);
  histogram_bytes_ -= entry->histogram_bytes();
  if (delta_time(delta.end) > entry->last.sample.time) {
    entry->last.before = total.before;
    entry->last.histogram_before = total.histogram_before;
  }
  entry->last.sample = total.sample;
  entry->last.histogram = total.histogram;
  if (is_first) {
    entry->first_stream = stream;
    entry->first = total;
  }
  histogram_bytes_ += entry->histogram_bytes();
  return total;
}

void DeltaTotals::forget(std::span<const std::uint64_t> series) {
  const std::scoped_lock lock(mutex_);
  for (auto& [service, totals] : services_) {
    for (const std::uint64_t hash : series) {
      const auto forgotten = totals.extract(hash);
      if (forgotten.empty()) continue;
      histogram_bytes_ -= forgotten.mapped().histogram_bytes();
      --size_;
    }
  }
}

void DeltaTotals::expire() {
  const auto oldest = steady_now() - kDeltaIdleTimeout;
  const std::scoped_lock lock(mutex_);
  for (auto& [service, totals] : services_) {
    size_ -= std::erase_if(totals, [&](const auto& entry) {
      if (entry.second.received >= oldest) return false;
      histogram_bytes_ -= entry.second.histogram_bytes();
      return true;
    });
  }
  std::erase_if(services_, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace skerry::platform::collector
