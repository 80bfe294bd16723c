// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/server/running_write.h"

#include <utility>

#include "skerry/http/internal/client_error.h"

namespace skerry::http::internal {

RunningWrite::RunningWrite(ServerWorker& worker, ServerExchange& exchange, std::chrono::milliseconds grace)
    : worker_(worker),
      exchange_(exchange),
      grace_(grace),
      context_(skerry::internal::CancelNode::Link::kShield, skerry::internal::Fiber::current()->deadline()) {
  exchange_.running_write = this;
}

RunningWrite::~RunningWrite() {
  exchange_.running_write = nullptr;
  if (!has_lost_client_) return;
  worker_.home->cancel(*this);
  std::erase(worker_.abandoned_writes, this);
}

void RunningWrite::on_hang_up() {
  if (is_postponed_.exchange(false)) is_read_ = true;
  if (is_read_) return context_.cancel(exchange_.hang_up_cause());
  if (std::exchange(has_lost_client_, true)) return;
  if (worker_.has_stop_expired) return cut_off("the service stopped");
  if (worker_.abandoned_writes.size() == kMaxAbandonedWrites) {
    worker_.telemetry->count_limit("max_abandoned_writes");
    return cut_off("too many others run without a client");
  }
  worker_.abandoned_writes.push_back(this);
  expired = [](TimerNode* timer) { static_cast<RunningWrite*>(timer)->cut_off("it outlasted the drain timeout"); };
  worker_.home->schedule(*this, steady_now() + grace_);
}

void RunningWrite::cut_off(const char* reason) {
  cut_off_because_ = reason;
  context_.cancel(skerry::internal::CancelState::kCancelled);
}

bool RunningWrite::end(const Error* error, bool by_cancellation) {
  context_.leave();
  if (!has_lost_client_) return false;
  if (by_cancellation) {
    log_failure(
        Error::deadline_exceeded("a writing handler without a client was cancelled, because {}", cut_off_because_)
            .with_private_message());
  } else if (error != nullptr) {
    log_failure(*error);
  }
  return true;
}

}  // namespace skerry::http::internal
