// SPDX-License-Identifier: Apache-2.0
//
// SlowQuery times one call for the slow-query log; see DatabaseOptions::slow_query_threshold.
#pragma once

#include <chrono>
#include <span>
#include <string>
#include <string_view>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/sql/executor.h"

namespace skerry::sql::internal {

class SlowQuery {
 public:
  /// With a threshold of zero, it copies and times nothing.
  SlowQuery(Engine engine, std::chrono::milliseconds threshold, std::string_view sql);
  SlowQuery(Engine engine, std::chrono::milliseconds threshold, std::span<const Statement> batch);

  /// Runs the call, and reports it even if it fails or is cancelled.
  template <class T>
  static Task<T> watch(SlowQuery query, Task<T> call) {
    return query.is_on() ? timed(std::move(query), std::move(call)) : std::move(call);
  }
  /// Runs stream(consume), without counting the time in consume().
  static Task<> watch_stream(SlowQuery query, std::function<Task<>(RowSink)> stream, RowSink consume);

 private:
  bool is_on() const { return threshold_.count() > 0; }
  void report(std::chrono::nanoseconds duration) const;

  template <class T>
  static Task<T> timed(SlowQuery query, Task<T> call) {
    const Defer end([&query, start = steady_now()] { query.report(steady_now() - start); });
    co_return co_await std::move(call);
  }

  Engine engine_;
  std::chrono::milliseconds threshold_;
  std::string sql_;
};

}  // namespace skerry::sql::internal
