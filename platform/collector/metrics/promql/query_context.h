// SPDX-License-Identifier: Apache-2.0
//
// The state of one running query: its limits, its first error, its remarks and its histograms.
#pragma once

#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "platform/collector/metrics/promql/engine.h"

namespace skerry::platform::collector::promql {

class QueryContext;
class RepeatedAggregations;

/// A value in a query is a float, kAbsent for a step at which a series has no sample, or the handle of a histogram in
/// the query's context. The last two are signalling NaNs, which arithmetic never produces, so floats need no tag.
inline constexpr double kAbsent = std::bit_cast<double>(kStaleMarkerBits);
inline constexpr std::uint64_t kMaxHistogramHandles = std::uint64_t{1} << 48;
inline bool is_present(double value) { return std::bit_cast<std::uint64_t>(value) != kStaleMarkerBits; }
inline bool is_float(double value) {
  return std::bit_cast<std::uint64_t>(value) - kStaleMarkerBits > kMaxHistogramHandles;
}
inline bool is_histogram(double value) { return is_present(value) && !is_float(value); }

/// What a series takes besides its values and labels: its place in a container that may have just grown.
inline constexpr std::size_t kHeldSeriesBytes = 192;
/// What a regular expression may take for its program and its cache of states.
inline constexpr std::size_t kRegexBytes = 512 * 1024;

/// Returns its share of the query's limits when it is destroyed.
struct ReleaseShare {
  std::size_t count = 0;
  std::size_t bytes = 0;
  void operator()(QueryContext* context) const;
};
using Reservation = std::unique_ptr<QueryContext, ReleaseShare>;

/// One value for each step. Empty if the query has failed.
struct Values {
  Reservation reservation = nullptr;
  std::vector<double> at = {};
};

/// After the first error, ok() stays false, the sources of series stop, and the result is discarded.
class QueryContext {
 public:
  QueryContext(const SeriesStorage& storage, const QueryOptions& options, TimeRange range);
  QueryContext(const QueryContext&) = delete;
  QueryContext& operator=(const QueryContext&) = delete;

  const SeriesStorage& storage() const { return storage_; }
  const QueryOptions& options() const { return options_; }
  /// The first and the last time of the whole query.
  TimeRange range() const { return range_; }
  /// Precondition: one exists for this context.
  RepeatedAggregations& repeated() const { return *repeated_; }

  bool ok() const { return !error_; }
  void fail_with(Error error);
  void warn(std::string text);
  void inform(std::string text);

  /// Counts `work` processed values, and now and then checks for timeout and cancellation. Returns ok().
  bool proceed(std::size_t work) {
    work_ += work + 1;
    if (work_ >= kWorkBetweenChecks) check_interruption();
    return ok();
  }

  /// Reserves `count` values, which take `bytes`. Returns null if the query has failed, or fails now because it would
  /// exceed a limit.
  Reservation reserve(std::size_t count, std::size_t bytes);
  /// `label_bytes` is the memory of the labels that the caller keeps for as long as the values.
  Values allocate(std::size_t count, double value, std::size_t label_bytes = 0);
  /// Also keeps the histograms among the values.
  Values copy(std::span<const double> values, std::size_t label_bytes = 0);
  /// Adds to what the values have reserved, or fails the query.
  void extend(Values& values, std::size_t bytes);
  MemoryBudget& budget() { return budget_; }

  /// Returns a handle, or kAbsent if the query has failed. The histogram counts against the limits until the innermost
  /// HistogramScope ends.
  double hold(HistogramPtr histogram);
  double hold(NativeHistogram histogram) { return hold(std::make_shared<const NativeHistogram>(std::move(histogram))); }
  /// Lets the histograms among the values outlive their scope, until the query ends.
  void keep(std::span<const double> values);
  /// Precondition: is_histogram(handle).
  const HistogramPtr& shared_histogram(double handle) const { return histograms_[place_of(handle)].histogram; }
  const NativeHistogram& histogram(double handle) const { return *shared_histogram(handle); }
  /// If not, no value so far has been one.
  bool has_seen_histograms() const { return !histograms_.empty(); }

  /// Adds the remarks to the result, or returns the error.
  Result<QueryResult> finish(QueryResult result);

 private:
  friend struct ReleaseShare;
  friend class HistogramScope;
  friend class RepeatedAggregations;
  struct HeldHistogram {
    HistogramPtr histogram = nullptr;
    Reservation reservation = nullptr;
    bool is_kept = false;
  };
  static std::size_t place_of(double handle) { return std::bit_cast<std::uint64_t>(handle) - kStaleMarkerBits - 1; }
  void release_histograms(std::size_t first);
  static constexpr std::size_t kWorkBetweenChecks = 16 * 1024;
  void check_interruption();

  const SeriesStorage& storage_;
  const QueryOptions& options_;
  const TimeRange range_;
  const std::chrono::steady_clock::time_point started_;
  MemoryBudget budget_;
  RepeatedAggregations* repeated_ = nullptr;
  std::size_t held_ = 0;
  std::size_t work_ = kWorkBetweenChecks;
  std::optional<Error> error_;
  std::vector<std::string> warnings_;
  std::vector<std::string> infos_;
  /// After the limits, to which they return their share.
  std::vector<HeldHistogram> histograms_;
  /// Places in histograms_: the unused ones, and those that a scope has yet to release.
  std::vector<std::size_t> free_places_;
  std::vector<std::size_t> scoped_places_;
};

/// Frees the histograms that were held during its lifetime and not kept. A source of columns has one around each call
/// of its sink, so that histograms stream through a query as floats do.
class HistogramScope {
 public:
  explicit HistogramScope(QueryContext& context) : context_(context), first_(context.scoped_places_.size()) {}
  ~HistogramScope() { context_.release_histograms(first_); }
  HistogramScope(const HistogramScope&) = delete;
  HistogramScope& operator=(const HistogramScope&) = delete;

 private:
  QueryContext& context_;
  const std::size_t first_;
};

}  // namespace skerry::platform::collector::promql
