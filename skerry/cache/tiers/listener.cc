// SPDX-License-Identifier: Apache-2.0
#include "skerry/cache/tiers/listener.h"

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"

namespace skerry::cache::internal {

void Listener::start() {
  if (running_.load() || running_.exchange(true)) return;
  go_named("cache invalidations", [self = shared_from_this()]() -> Task<> {
    // Leaves the trace of the call that happened to come first.
    const telemetry::AttachTelemetry untraced(telemetry::current());
    const Defer ended([&] {
      self->memory_->clear(/*coherent=*/false);
      self->running_ = false;
    });
    co_await race(self->listen(), self->stopped_.wait());
  });
}

Task<> Listener::listen() {
  for (std::uint32_t failures = 0;;) {
    const Result<> forwarded = co_await shared_->forward_invalidations(*memory_).result();
    if (forwarded) {
      memory_->clear(/*coherent=*/false);
      failures = 0;
    } else if (++failures == 1) {
      log::warning("a cache keeps nothing in memory until it can subscribe to invalidations",
                   {{"error", forwarded.error().to_string()}});
    }
    co_await sleep(backoff_delay({}, failures + 1));
  }
}

}  // namespace skerry::cache::internal
