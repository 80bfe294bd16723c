// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/pooled_turn.h"

#include <algorithm>
#include <bit>

#include "skerry/sql/backend/streams.h"
#include "skerry/sql/pool/call_span.h"

namespace skerry::sql::internal {

Error unknown_outcome(Error cause) {
  return Error::unknown("the server did not confirm the commit; check whether it took effect before you repeat it")
      .with_detail("sqlstate", "08007")
      .caused_by(std::move(cause));
}

Error partly_committed(Error cause) {
  return Error::unknown(
             "a procedure or DDL may have committed a part of the work before it failed; check what took effect before "
             "you repeat it")
      .with_detail("sqlstate", "08007")
      .caused_by(std::move(cause));
}

void PooledTurn::describe(telemetry::Span& span, const std::string& operation, const std::string& table) const {
  if (interrupted_) mark_cancelled(span);
  if (failure_) mark_failed(span, *failure_);
  if (!span.recording()) return;
  const Host& host = pooled_.host();
  describe_call(span, {pooled_.system_name(), pooled_.database(), operation, table, host.name, host.port});
}

Result<> PooledTurn::check_intact() {
  if (autocommits_) failure_.reset();
  if (failure_) return fail(Error(*failure_).annotate("an earlier statement failed the transaction"));
  if (!interrupted_ && !pooled_.busy()) return {};
  return fail(Error::aborted("the transaction cannot continue after one of its statements was cancelled"));
}

Task<> PooledTurn::read_cursor(std::function<Task<Answer>(std::size_t)> fetch, RowSink consume) {
  const auto ping_interval = database_.postgres.idle_transaction_timeout / 4;
  for (std::size_t count = 1;;) {
    Answer batch = co_await fetch(count);
    if (batch.rows.empty()) co_return;
    {
      const auto guard = co_await one_at_a_time_.lock();
      repeatable_ = false;
    }
    auto last_sent = steady_now();
    std::size_t largest = 1;
    for (Row& row : batch.rows) {
      largest = std::max(largest, size_in_memory(row));
      co_await consume(std::move(row));
      // The server must not take a slow consumer for a frozen one.
      if (ping_interval.count() == 0 || steady_now() - last_sent < ping_interval) continue;
      co_await run("select 1", {}, std::nullopt);
      last_sent = steady_now();
    }
    if (batch.rows.size() < count) co_return;
    // Powers of two keep the number of distinct statements small.
    count =
        std::bit_floor(std::min({count * 8, kMaxStreamBatchRows, database_.max_rows, kStreamBatchBytes / largest + 1}));
  }
}

}  // namespace skerry::sql::internal
