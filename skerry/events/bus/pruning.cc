// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/pruning.h"

#include <algorithm>

#include "skerry/base/clock.h"
#include "skerry/durable/internal/alarm.h"
#include "skerry/events/inbox.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/events/subscriber/attempts.h"
#include "skerry/events/subscriber/ordering_guard.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::minutes kPruneInterval{10};
constexpr std::chrono::milliseconds kMaxCatchUpTime = std::chrono::days(1);

// The time by which rows age. It stands still while no event is handled, and for a while after that, because duplicates
// arrive just when a service comes back from a long stop or from an old backup.
Task<Time> pruning_time(const BusOptions* options) {
  const auto catch_up = std::min(kMaxCatchUpTime, std::chrono::milliseconds(options->inbox_retention) / 2);
  const Time now = system_now();
  const auto handled = co_await options->database->one<std::int64_t>(
      "select handled_at from skerry_inbox where handled_at <= ? order by handled_at desc limit 1",
      to_ms(now - catch_up));
  co_return handled ? Time(std::chrono::milliseconds(*handled) + catch_up) : now;
}

}  // namespace

Task<bool> prune_some(const BusOptions* options) {
  sql::Database& database = *options->database;
  Inbox inbox(database);
  const Time now = co_await pruning_time(options);
  const std::int64_t ids = co_await inbox.prune(now - options->inbox_retention);
  co_await Attempts::prune(database, now - options->inbox_retention);
  co_await HeldKeys::prune(database);
  const std::int64_t aggregates = co_await OrderingGuard::prune(database, now - options->ordering_retention);
  co_return ids == kMaxPrunedIds || aggregates == kMaxPrunedAggregates;
}

Task<> keep_pruned(const BusOptions* options) {
  return durable::keep_pruning(kPruneInterval, "the inbox could not be pruned",
                               [options] { return prune_some(options); });
}

}  // namespace skerry::events::internal
