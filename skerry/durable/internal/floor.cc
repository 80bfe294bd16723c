// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/floor.h"

#include <utility>

#include "skerry/base/clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::durable {
namespace {

constexpr std::int64_t kFloorStep = 1'000;
constexpr std::int64_t kKeptRowsToReport = 10'000;
constexpr const char* kOutboxEra =
    "concat(extract(epoch from pg_postmaster_start_time()), ' ', pg_relation_filenode('skerry_outbox'))";

}  // namespace

std::string OutboxFloor::condition(std::vector<sql::Value>& arguments) const {
  if (floor_ == 0) return "true";
  arguments.emplace_back(era_);
  arguments.emplace_back(floor_);
  return fmt::format("position >= (select case when {} = cast(? as text) then cast(? as bigint) else 0 end)",
                     kOutboxEra);
}

Task<> OutboxFloor::raise(sql::Database& database) {
  const bool is_full_scan = steady_now() >= next_full_scan_;
  if (database.engine() != sql::Engine::kPostgres || (!is_full_scan && (era_.empty() || seen_ - floor_ < kFloorStep)))
    co_return;
  if (is_full_scan) next_full_scan_ = steady_now() + full_scan_interval_;
  Statements queries{{fmt::format("select {}", kOutboxEra)},
                     {"select virtualtransaction from pg_locks where relation = 'skerry_outbox'::regclass and "
                      "mode = 'RowExclusiveLock'"},
                     {"select position from skerry_outbox where position >= ? order by position limit 1",
                      sql::values(is_full_scan ? 0 : floor_)}};
  if (is_full_scan) {
    queries.push_back(
        {"select concat('pid ', pid, ', xmin ', backend_xmin) from pg_stat_activity where backend_xmin is not null and "
         "datname = current_database() order by age(backend_xmin) desc, pid limit 1"});
  }
  Results found = co_await database.batch(apart(), std::move(queries));
  const auto era = co_await found[0].rows.at(0).as<std::string>();
  const auto writers = co_await sql::rows_as<std::string>(std::move(found[1].rows));
  const auto first = co_await sql::rows_as<std::int64_t>(std::move(found[2].rows));
  if (std::exchange(era_, era) != era || (!first.empty() && first.front() < floor_)) seen_ = floor_ = candidate_ = 0;
  if (std::ranges::none_of(writers, [this](const std::string& one) { return writers_.contains(one); })) {
    floor_ = std::exchange(candidate_, seen_);
    writers_ = {writers.begin(), writers.end()};
  }
  if (!first.empty()) floor_ = std::min(floor_, first.front());
  if (is_full_scan && !found[3].rows.empty()) watch_snapshot(co_await found[3].rows.front().as<std::string>());
}

void OutboxFloor::watch_snapshot(std::string oldest) {
  if (oldest != snapshot_) seen_at_snapshot_ = seen_;
  snapshot_ = std::move(oldest);
  if (seen_ - seen_at_snapshot_ < kKeptRowsToReport) return;
  seen_at_snapshot_ = seen_;
  log::warning(
      "a long transaction keeps PostgreSQL from removing sent events, so the outbox grows; find it in pg_stat_activity",
      {{"session", snapshot_}});
}

}  // namespace skerry::durable
