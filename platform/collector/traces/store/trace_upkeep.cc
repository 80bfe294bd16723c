// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/trace_upkeep.h"

#include <chrono>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::collector {

Task<> keep_trace_store(TraceStore* store) {
  constexpr std::chrono::seconds kUpkeepInterval{30};
  for (const Error& error : store->unreadable_files()) log::error(error.message());
  TraceStoreStatistics before;
  for (;;) {
    const TraceStoreStatistics after = co_await blocking([store] {
      store->maintain();
      return store->statistics();
    });
    if (after.disk_low && !before.disk_low) {
      log::warning(
          "the disk is nearly full, so new spans replace old ones; see telemetry.min_free_space and "
          "telemetry.traces.min_free_space",
          {{"stored_bytes", after.stored_bytes}});
    }
    if (after.has_stopped_evicting && !before.has_stopped_evicting) {
      log::warning("other programs keep the disk full, so old spans are kept and new ones are refused");
    }
    if (!after.has_stopped_evicting && before.has_stopped_evicting) log::info("the disk has room for spans again");
    if (after.failed_writes > before.failed_writes) {
      log::error(
          "cannot write spans; check the free disk space, the directory's permissions and the limit on open files",
          {{"failed_exports", after.failed_writes - before.failed_writes}});
    }
    if (after.torn_bytes > before.torn_bytes) {
      log::warning("skipped spans that are damaged, unreadable or incomplete",
                   {{"bytes", after.torn_bytes - before.torn_bytes}});
    }
    if (const std::optional<Error> failure = store->take_removal_failure()) log::error(failure->message());
    before = after;
    co_await skerry::internal::pause_between_rounds(kUpkeepInterval);
  }
}

}  // namespace skerry::platform::collector
