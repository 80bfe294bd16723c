// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/hang_up.h"

#include <algorithm>
#include <utility>

#include "skerry/http/internal/task_local.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/server/running_write.h"

namespace skerry::http::internal {
namespace {

// The bounds of how much earlier than the server's deadline the client's may be.
constexpr std::chrono::nanoseconds kMinDeadlineLead = std::chrono::milliseconds(20);
constexpr std::chrono::nanoseconds kMaxDeadlineLead = std::chrono::seconds(1);

}  // namespace

Task<Response> finish_write(std::chrono::milliseconds grace, Handler handler, Request request) {
  const RunningHandler* running = TaskLocal<RunningHandler>::find();
  if (running == nullptr) co_return co_await handler(std::move(request));
  co_await skerry::internal::EndIfCancelled();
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

void expect_timeout(std::chrono::nanoseconds timeout) {
  const RunningHandler* running = TaskLocal<RunningHandler>::find();
  if (running == nullptr) return;
  const auto lead = std::min(timeout / 2, std::clamp(timeout / 10, kMinDeadlineLead, kMaxDeadlineLead));
  running->exchange->times_out_from.store(skerry::internal::deadline_after(timeout - lead), std::memory_order_relaxed);
}

}  // namespace skerry::http::internal
