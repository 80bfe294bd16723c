// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/hang_up.h"

#include <utility>

#include "skerry/http/internal/task_local.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/server/running_write.h"

namespace skerry::http::internal {

Task<Response> finish_write(std::chrono::milliseconds grace, Handler handler, Request request) {
  const RunningHandler* running = TaskLocal<RunningHandler>::find();
  if (running == nullptr) co_return co_await handler(std::move(request));
  if (running->worker->finishes_writes) co_await skerry::internal::EndIfCancelled();
  RunningWrite write(*running->worker, *running->exchange, grace);
  auto outcome = co_await skerry::internal::at_boundary(handler(std::move(request)));
  const bool is_abandoned = write.end(outcome.result ? nullptr : &outcome.result.error(), outcome.by_cancellation);
  if (is_abandoned || outcome.by_cancellation) co_await skerry::internal::EndIfCancelled();
  co_return co_await std::move(outcome.result);
}

void cancel_on_hang_up() {
  const RunningHandler* running = TaskLocal<RunningHandler>::find();
  if (running != nullptr && running->exchange->running_write != nullptr)
    running->exchange->running_write->mark_as_read();
}

}  // namespace skerry::http::internal
