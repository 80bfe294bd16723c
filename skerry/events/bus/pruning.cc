// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/pruning.h"

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/events/inbox.h"
#include "skerry/events/subscriber/attempts.h"
#include "skerry/events/subscriber/ordering_guard.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::minutes kPruneInterval{10};

// True if there may be more.
Task<bool> prune_some(const BusOptions* options) {
  sql::Database& database = *options->database;
  Inbox inbox(database);
  const Time now = system_now();
  const std::int64_t ids = co_await inbox.prune(now - options->inbox_retention);
  co_await Attempts::prune(database, now - options->inbox_retention);
  co_await HeldKeys::prune(database);
  const std::int64_t aggregates = co_await OrderingGuard::prune(database, now - options->ordering_retention);
  co_return ids == kMaxPrunedIds || aggregates == kMaxPrunedAggregates;
}

}  // namespace

Task<> keep_pruned(const BusOptions* options) {
  for (;;) {
    const auto more = co_await prune_some(options).result();
    if (!more) log::warning("the inbox could not be pruned", {{"error", more.error().to_string()}});
    co_await sleep(more && *more ? std::chrono::seconds(1) : std::chrono::seconds(kPruneInterval));
  }
}

}  // namespace skerry::events::internal
