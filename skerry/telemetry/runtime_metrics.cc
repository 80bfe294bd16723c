// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/runtime_metrics.h"

#include <algorithm>
#include <atomic>
#include <memory>

#include "skerry/async/internal/blocking_pool.h"
#include "skerry/async/internal/spare_workers.h"
#include "skerry/async/internal/worker_name.h"
#include "skerry/async/runtime.h"

namespace skerry::telemetry {
namespace {

double started_tasks(Runtime& runtime) {
  std::uint64_t started = 0;
  for (std::size_t i = 0; i < runtime.all_worker_count(); ++i) started += runtime.worker(i).fibers_started();
  return static_cast<double>(started);
}

}  // namespace

std::vector<MetricCallback> add_runtime_metrics(Metrics& metrics, Runtime& runtime) {
  std::vector<MetricCallback> callbacks;
  callbacks.push_back(metrics.gauge_callback("skerry_runtime_workers", "Number of worker threads", {},
                                             [&runtime] { return static_cast<double>(runtime.worker_count()); }));
  callbacks.push_back(metrics.gauge_callback("skerry_runtime_tasks", "Live tasks", {},
                                             [&runtime] { return static_cast<double>(runtime.live_fibers()); }));
  callbacks.push_back(metrics.counter_callback("skerry_runtime_tasks_started_total", "Tasks started", {},
                                               [&runtime] { return started_tasks(runtime); }));
  callbacks.push_back(metrics.counter_callback("skerry_runtime_panics_total", "Uncaught exceptions in tasks", {},
                                               [&runtime] { return static_cast<double>(runtime.panics()); }));
  callbacks.push_back(metrics.counter_callback("skerry_runtime_stalls_total",
                                               "Times a task blocked its worker beyond the stall threshold", {},
                                               [&runtime] { return static_cast<double>(runtime.stalls()); }));
  callbacks.push_back(
      metrics.gauge_callback("skerry_runtime_blocking_queued", "Blocking calls waiting for a thread", {},
                             [&runtime] { return static_cast<double>(runtime.blocking_pool().queued()); }));
  for (std::size_t i = 0; i < runtime.all_worker_count(); ++i) {
    const Worker& worker = runtime.worker(i);
    // A reading may be a moment ahead of the next one, which would look like a reset.
    const auto busy = [&worker, last = std::make_shared<std::atomic<double>>()] {
      return *last = std::max(last->load(), std::chrono::duration<double>(worker.busy_time()).count());
    };
    callbacks.push_back(metrics.counter_callback("skerry_runtime_worker_busy_seconds_total",
                                                 "Time that a worker did not wait for work",
                                                 {{"worker", skerry::internal::worker_name(worker)}}, busy));
  }
  if (const auto* spares = runtime.spare_workers()) {
    callbacks.push_back(metrics.gauge_callback("skerry_runtime_spare_queued", "Requests waiting for a spare worker", {},
                                               [spares] { return static_cast<double>(spares->queued()); }));
  }
  return callbacks;
}

}  // namespace skerry::telemetry
