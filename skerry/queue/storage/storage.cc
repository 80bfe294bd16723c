// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/storage.h"

#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {

Task<> Storage::add(Envelope task) {
  const Lane lane = route(task, current_time());
  co_await put(lane, std::move(task));
  telemetry::current()
      .metrics()
      .counter("skerry_queue_pushed_total", "Tasks that the broker has confirmed", {{"queue", queue_}})
      .increment();
}

}  // namespace skerry::queue::internal
