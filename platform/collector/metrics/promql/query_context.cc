// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/query_context.h"

#include <algorithm>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/storage/allocation.h"
#include "skerry/base/clock.h"

namespace skerry::platform::collector::promql {
namespace {

constexpr std::size_t kMaxRemarks = 10;

void add_remark(std::vector<std::string>& remarks, std::string text) {
  if (remarks.size() < kMaxRemarks && std::ranges::count(remarks, text) == 0) remarks.push_back(std::move(text));
}

}  // namespace

QueryContext::QueryContext(const SeriesStorage& storage, const QueryOptions& options, TimeRange range)
    : storage_(storage),
      options_(options),
      range_(range),
      started_(steady_now()),
      budget_(options.max_bytes > 0 ? options.max_bytes : storage.max_query_bytes()) {}

void QueryContext::fail_with(Error error) {
  if (!error_) error_ = std::move(error);
}

void QueryContext::warn(std::string text) { add_remark(warnings_, "PromQL warning: " + std::move(text)); }
void QueryContext::inform(std::string text) { add_remark(infos_, "PromQL info: " + std::move(text)); }

void QueryContext::check_interruption() {
  work_ = 0;
  if (options_.cancelled != nullptr && options_.cancelled->load(std::memory_order_relaxed)) {
    fail_with(Error::cancelled("the query was cancelled"));
  } else if (std::chrono::floor<std::chrono::milliseconds>(steady_now() - started_) >= options_.timeout) {
    fail_with(Error::deadline_exceeded("the query timed out after {}; select fewer series or a shorter range",
                                       format_duration(options_.timeout)));
  }
}

void ReleaseShare::operator()(QueryContext* context) const {
  context->held_ -= count;
  context->budget_.give_back(bytes);
}

Reservation QueryContext::reserve(std::size_t count, std::size_t bytes) {
  if (count > options_.max_samples - held_) {
    fail_with(Error::resource_exhausted(
        "the query would load more than {} samples into memory; select fewer series, a shorter range or a longer step, "
        "or raise telemetry.queries.max_samples",
        options_.max_samples));
  }
  if (!proceed(count)) return nullptr;
  if (!budget_.take(bytes)) {
    fail_with(budget_.exceeded());
    return nullptr;
  }
  held_ += count;
  return {this, ReleaseShare{count, bytes}};
}

Values QueryContext::allocate(std::size_t count, double value, std::size_t label_bytes) {
  Values values{reserve(count, allocated_bytes(count * sizeof(double)) + kHeldSeriesBytes + label_bytes)};
  if (ok()) values.at.assign(count, value);
  return values;
}

Values QueryContext::copy(std::span<const double> values, std::size_t label_bytes) {
  Values copied{reserve(values.size(), allocated_bytes(values.size_bytes()) + kHeldSeriesBytes + label_bytes)};
  if (ok()) copied.at.assign(values.begin(), values.end());
  keep(values);
  return copied;
}

void QueryContext::extend(Values& values, std::size_t bytes) {
  if (!ok()) return;
  if (!budget_.take(bytes)) return fail_with(budget_.exceeded());
  values.reservation.get_deleter().bytes += bytes;
}

double QueryContext::hold(HistogramPtr histogram) {
  // Its places in the vectors, which may have just grown.
  constexpr std::size_t kPlaceBytes = 2 * (sizeof(HeldHistogram) + 2 * sizeof(std::size_t));
  Reservation reservation = reserve(1 + histogram->buckets(), histogram->memory_bytes() + kPlaceBytes);
  if (!ok()) return kAbsent;
  if (free_places_.empty()) {
    free_places_.push_back(histograms_.size());
    histograms_.emplace_back();
  }
  const std::size_t place = scoped_places_.emplace_back(free_places_.back());
  free_places_.pop_back();
  histograms_[place] = {std::move(histogram), std::move(reservation)};
  return std::bit_cast<double>(kStaleMarkerBits + 1 + place);
}

void QueryContext::keep(std::span<const double> values) {
  if (!has_seen_histograms()) return;
  for (const double value : values) {
    if (is_histogram(value)) histograms_[place_of(value)].is_kept = true;
  }
}

void QueryContext::release_histograms(std::size_t first) {
  for (const std::size_t place : std::span(scoped_places_).subspan(first)) {
    if (histograms_[place].is_kept) continue;
    histograms_[place] = {};
    free_places_.push_back(place);
  }
  scoped_places_.resize(first);
}

Result<QueryResult> QueryContext::finish(QueryResult result) {
  if (error_) return fail(*error_);
  result.warnings = std::move(warnings_);
  result.infos = std::move(infos_);
  return result;
}

}  // namespace skerry::platform::collector::promql
