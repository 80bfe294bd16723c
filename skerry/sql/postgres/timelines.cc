// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/timelines.h"

#include <algorithm>

#include "skerry/base/clock.h"

namespace skerry::sql::internal::postgres {
namespace {

// The name of a WAL file starts with its timeline. The control file has it only after the next checkpoint.
constexpr std::string_view kTimelineSql =
    "select system_identifier as cluster, "
    "('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint as timeline from pg_control_system()";

}  // namespace

Task<> Timelines::check(Session& session, Session::Timeout timeout) {
  StatementResult answer;
  session.add(session.statement(kTimelineSql), {}, &answer);
  const Result<> asked = co_await session.exchange(timeout).result();
  if (!asked && !session.reusable()) co_await Error(Code::kUnavailable, asked.error().message());
  if (!asked || answer.rows.size() != 1) co_return;
  const auto timeline = answer.rows[0].get<std::int64_t>("timeline").value_or(0);
  const std::int64_t latest = advance(answer.rows[0].get<std::int64_t>("cluster").value_or(0), timeline);
  if (timeline == latest) co_return;
  co_await Error::unavailable(
      "PostgreSQL at {}:{} was replaced: it is on timeline {}, and the cluster has reached {}; make it a standby, or "
      "restart this service to use it anyway",
      session.host().name, session.host().port, timeline, latest);
}

std::int64_t Timelines::advance(std::int64_t cluster, std::int64_t timeline) {
  const std::lock_guard lock(mutex_);
  std::int64_t& latest = latest_[cluster];
  if (latest != 0 && timeline > latest) last_failover_ = steady_now();
  latest = std::max(latest, timeline);
  return latest;
}

}  // namespace skerry::sql::internal::postgres
