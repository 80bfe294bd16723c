// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_searcher.h"

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::milliseconds kFollowInterval{100};

}  // namespace

Error log_query_timeout() {
  return Error::deadline_exceeded("the query took longer than {} s; narrow it to a service or a shorter time range",
                                  kLogQueryTimeout.count());
}

Task<std::string> LogSearcher::run(Work work) {
  co_await slots_.acquire();
  const Defer release([this] { slots_.release(); });
  co_return co_await blocking([&] { return work(store_); });
}

Task<LogPage> LogSearcher::search(LogQuery query, LogPaging paging) {
  co_await slots_.acquire();
  const Defer release([this] { slots_.release(); });
  co_return co_await blocking([&] { return search_in_time(store_, std::move(query), paging); });
}

Task<LogPage> LogSearcher::follow(LogQuery query, std::size_t limit, std::chrono::nanoseconds wait) {
  const auto end = steady_now() + wait;
  for (;;) {
    LogPage page = co_await search(query, {.limit = limit, .order = LogOrder::kArrival});
    if (!page.lines.empty()) co_return std::move(page);
    query.after_sequence = page.resume_after();
    do {
      if (steady_now() >= end || is_stopping()) co_return std::move(page);
      co_await sleep(kFollowInterval);
    } while (store_.last_sequence() == query.after_sequence);
  }
}

Result<LogPage> search_in_time(const LogStore& store, LogQuery query, const LogPaging& paging) {
  query.deadline = std::min<std::chrono::steady_clock::time_point>(query.deadline, steady_now() + kLogQueryTimeout);
  // The store looks at the deadline only between blocks, and a pipeline may take long for each line.
  bool is_late = false;
  if (query.accept) {
    query.accept = [&, accept = std::move(query.accept)](const LogLine& line) {
      is_late = is_late || steady_now() > query.deadline;
      return !is_late && accept(line);
    };
  }
  LogPage page = store.search(query, paging);
  if (is_late || page.cost.timed_out) return fail(log_query_timeout());
  return page;
}

Result<> scan_in_time(const LogStore& store, LogQuery query, const LogStore::Visitor& visit) {
  query.deadline = std::min<std::chrono::steady_clock::time_point>(query.deadline, steady_now() + kLogQueryTimeout);
  const auto accept = std::exchange(query.accept, nullptr);
  bool is_late = false;
  const auto visit_in_time = [&](const LogLine& line) {
    is_late = steady_now() > query.deadline;
    return !is_late && ((accept && !accept(line)) || visit(line));
  };
  if (store.scan(query, visit_in_time).timed_out || is_late) return fail(log_query_timeout());
  return {};
}

}  // namespace skerry::platform::collector
