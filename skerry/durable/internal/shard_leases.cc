// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/shard_leases.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include "skerry/base/internal/clock_jumps.h"

namespace skerry::durable {
namespace {

struct LeaseRow {
  std::uint32_t shard = 0;
  std::optional<std::string> owner;
  std::int64_t expires_at = 0, wanted = 0;
};
BOOST_DESCRIBE_STRUCT(LeaseRow, (), (shard, owner, expires_at, wanted))

}  // namespace

std::string ShardLeases::query() const {
  return fmt::format("select {} as shard, owner, expires_at, wanted from skerry_outbox_lease",
                     shard_column(database_.engine()));
}

std::int64_t ShardLeases::latest_end(std::int64_t now_ms) const {
  return now_ms + (duration_ + skerry::internal::kMinClockJump).count();
}

Result<LeaseView> ShardLeases::view_of(std::vector<sql::Row> rows) const {
  Result<std::vector<LeaseRow>> stored = sql::rows_as<LeaseRow>(std::move(rows));
  if (!stored) return fail(std::move(stored));
  if (const std::size_t shards = all_shards(database_.engine()).count(); stored->size() != shards)
    return fail(Error::data_loss("skerry_outbox_lease needs one row for each of its {} shards; restore them", shards));
  const std::int64_t now = clock_.now_ms();
  LeaseView view;
  for (const LeaseRow& row : *stored) {
    const Lease lease = judge_lease(row.owner.value_or(""), row.expires_at, owner_, now);
    view.own.set(row.shard, lease == Lease::kOwn);
    view.wanted.set(row.shard, lease == Lease::kOwn && row.wanted != 0);
    if (lease == Lease::kTaken && row.expires_at <= latest_end(now))
      view.left.at(row.shard) = std::chrono::milliseconds(row.expires_at - now);
  }
  return view;
}

Task<LeaseView> ShardLeases::read() {
  const std::string text = query();
  std::vector<sql::Row> rows = co_await database_.query(text);
  co_return co_await view_of(std::move(rows));
}

// One statement locks the leases in the order of their shards, so that two relays cannot deadlock.
Task<LeaseView> ShardLeases::change(Shards shards, Statements statements, sql::Statement assignments,
                                    std::string condition) {
  condition = fmt::format("((1 << {}) & ?2) <> 0 and ({})", shard_column(database_.engine()), condition);
  if (database_.engine() == sql::Engine::kPostgres)
    condition = fmt::format(
        "shard = any(array(select shard from skerry_outbox_lease where {} order by shard for update))", condition);
  statements.push_back({fmt::format("update skerry_outbox_lease set {} where {}", assignments.sql, condition),
                        sql::values(owner_, static_cast<int>(shards.to_ulong()))});
  std::ranges::move(assignments.arguments, std::back_inserter(statements.back().arguments));
  statements.push_back({query()});
  Results results = co_await housekeeping_->commit(std::move(statements));
  co_return co_await view_of(std::move(results.back().rows));
}

// A request that stands already is not written again. MySQL assigns from left to right, which keeps kFree as it was.
// A lease from before the clock was set back is shortened rather than taken, because its holder may be alive.
Task<LeaseView> ShardLeases::acquire(Shards shards) {
  constexpr const char* kFree = "owner is null or owner = ?1 or expires_at <= ?3";
  const std::int64_t now = co_await clock_.synchronize(database_);
  sql::Statement take{
      fmt::format("wanted = case when {0} then 0 else 1 end, owner = case when {0} then ?1 else "
                  "owner end, expires_at = case when {0} or expires_at > ?5 then ?4 else expires_at end",
                  kFree),
      sql::values(now, now + duration_.count(), latest_end(now))};
  co_return co_await change(shards, {}, std::move(take), fmt::format("wanted = 0 or expires_at > ?5 or {}", kFree));
}

Task<LeaseView> ShardLeases::renew(Shards shards, Statements finished) {
  const std::int64_t now = co_await clock_.synchronize(database_);
  sql::Statement extend{"expires_at = ?3", sql::values(now + duration_.count())};
  co_return co_await change(shards, std::move(finished), std::move(extend));
}

Task<LeaseView> ShardLeases::release(Shards shards, Statements finished) {
  return change(shards, std::move(finished), {"owner = case when wanted = 0 then null else owner end, wanted = 0"});
}

Task<LeaseView> ShardLeases::leave(Shards shards, Statements finished) {
  return change(shards, std::move(finished), {"owner = null"});
}

}  // namespace skerry::durable
