// SPDX-License-Identifier: Apache-2.0
//
// The state of one running query: its limits, its first error and its remarks.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/metrics/promql/engine.h"

namespace skerry::platform::collector::promql {

class QueryContext;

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
  Values copy(std::span<const double> values, std::size_t label_bytes = 0);
  /// Adds to what the values have reserved, or fails the query.
  void extend(Values& values, std::size_t bytes);
  MemoryBudget& budget() { return budget_; }

  /// Adds the remarks to the result, or returns the error.
  Result<QueryResult> finish(QueryResult result);

 private:
  friend struct ReleaseShare;
  static constexpr std::size_t kWorkBetweenChecks = 16 * 1024;
  void check_interruption();

  const SeriesStorage& storage_;
  const QueryOptions& options_;
  const TimeRange range_;
  const std::chrono::steady_clock::time_point started_;
  MemoryBudget budget_;
  std::size_t held_ = 0;
  std::size_t work_ = kWorkBetweenChecks;
  std::optional<Error> error_;
  std::vector<std::string> warnings_;
  std::vector<std::string> infos_;
};

}  // namespace skerry::platform::collector::promql
