// SPDX-License-Identifier: Apache-2.0
#include "skerry/durable/internal/housekeeping.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "skerry/base/defer.h"

namespace skerry::durable {

std::shared_ptr<Housekeeping> Housekeeping::of(sql::Database& database) {
  static std::mutex mutex;
  static std::map<const sql::Database*, std::weak_ptr<Housekeeping>> known;
  const std::lock_guard lock(mutex);
  std::erase_if(known, [](const auto& one) { return one.second.expired(); });
  std::shared_ptr<Housekeeping> shared = known[&database].lock();
  if (!shared) known[&database] = shared = std::make_shared<Housekeeping>(database);
  return shared;
}

Housekeeping::Housekeeping(sql::Database& database) : database_(database) {}

Task<Results> Housekeeping::commit(Statements statements) {
  std::vector<std::shared_ptr<Rider>> riders;
  Statements all;
  {
    const std::lock_guard lock(mutex_);
    if (statements.empty() && left_.empty()) co_return Results();
    riders.swap(riders_);
    all.swap(left_);
  }
  const Defer wake([&] {
    for (const auto& rider : riders) rider->ended.set();
  });
  const auto left = std::ssize(all);
  for (const auto& rider : riders) std::ranges::copy(rider->statements, std::back_inserter(all));
  std::ranges::move(statements, std::back_inserter(all));
  Results results = co_await database_.batch(apart(), std::move(all));
  auto next = results.begin() + left;
  for (const auto& rider : riders) {
    rider->results.emplace(next, next + std::ssize(rider->statements));
    next += std::ssize(rider->statements);
  }
  results.erase(results.begin(), next);
  co_return results;
}

Task<Results> Housekeeping::join_round(Statements statements) {
  const Moment closes = next_round() - kRoundInterval + kRoundWindow;
  if (steady_now() < closes) {
    const auto rider = std::make_shared<Rider>();
    rider->statements = statements;
    {
      const std::lock_guard lock(mutex_);
      riders_.push_back(rider);
    }
    const Defer leave_round([&] { withdraw(rider); });
    (void)co_await with_deadline(closes, rider->ended.wait()).result();
    if (!withdraw(rider)) co_await rider->ended.wait();
    if (rider->results) co_return *std::move(rider->results);
  }
  co_return co_await commit(std::move(statements));
}

bool Housekeeping::withdraw(const std::shared_ptr<Rider>& rider) {
  const std::lock_guard lock(mutex_);
  return std::erase(riders_, rider) > 0;
}

Task<> Housekeeping::leave(Statements statements) {
  {
    const std::lock_guard lock(mutex_);
    std::ranges::move(statements, std::back_inserter(left_));
    if (left_.size() < kMaxRoundRows) co_return;
  }
  (void)co_await commit().result();
}

void Housekeeping::report_broker_outage() {
  const std::lock_guard lock(mutex_);
  outage_.report(steady_now());
}

bool Housekeeping::broker_delays_replies() const {
  const std::lock_guard lock(mutex_);
  return outage_.delays_replies(steady_now());
}

}  // namespace skerry::durable
