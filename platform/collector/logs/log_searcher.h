// SPDX-License-Identifier: Apache-2.0
//
// LogSearcher runs the queries of the log APIs on the blocking pool, a few at a time, so that they neither starve the
// receiver nor add up to unbounded memory.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "platform/collector/logs/log_store.h"
#include "platform/collector/logs_settings.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxLogQueriesInProgress = 4;
inline constexpr std::chrono::seconds kLogQueryTimeout{60};
inline constexpr std::size_t kMaxLogPageLines = 10'000;

/// Thread-safe.
class LogSearcher {
 public:
  /// `store` must outlive this object.
  explicit LogSearcher(const LogStore& store, std::size_t max_series = kDefaultLogQuerySeries)
      : store_(store), max_series_(max_series) {}

  /// The limit on the series of a metric query.
  std::size_t max_series() const { return max_series_; }

  /// Reads the store and returns a response body.
  using Work = std::function<Result<std::string>(const LogStore&)>;
  Task<std::string> run(Work work);
  /// Fails with DEADLINE_EXCEEDED after kLogQueryTimeout.
  Task<LogPage> search(LogQuery query, LogPaging paging);
  /// Returns the matching lines after query.after_sequence in order of arrival, waiting up to `wait` for the first.
  Task<LogPage> follow(LogQuery query, std::size_t limit, std::chrono::nanoseconds wait);
  /// Makes follow() return without waiting from now on.
  void stop_waiting() { stopping_.set(); }
  bool is_stopping() const { return stopping_.is_set(); }

 private:
  const LogStore& store_;
  const std::size_t max_series_;
  Semaphore slots_{kMaxLogQueriesInProgress};
  Event stopping_;
};

Error log_query_timeout();
/// Like LogStore::search and LogStore::scan, but fail with DEADLINE_EXCEEDED after kLogQueryTimeout.
Result<LogPage> search_in_time(const LogStore& store, LogQuery query, const LogPaging& paging);
Result<> scan_in_time(const LogStore& store, LogQuery query, const LogStore::Visitor& visit);

}  // namespace skerry::platform::collector
