// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/load_shedder.h"

#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/limit.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/service/lifecycle/grpc_refusal.h"
#include "skerry/service/lifecycle/late_start.h"
#include "skerry/telemetry/internal/request_kinds.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {
namespace {

struct Arrival {
  bool is_refused;
  mutable ShedQueue::Place place;
};

Error overloaded_error() {
  // The status is 429, because a gateway takes an instance that answers 503 out of service, which would overload the
  // rest.
  Error error = http::limit_error("shed_load", 429, "the service is overloaded; retry later");
  return retry_after(kOverloadRetryDelay, std::move(error).with_detail("reason", "OVERLOADED"));
}

}  // namespace

LoadShedder::LoadShedder(std::chrono::milliseconds target, std::string_view check_target, http::Handler next)
    : target_(target),
      check_path_(check_target.substr(0, check_target.find('?'))),
      next_(std::move(next)),
      overloaded_(overloaded_error()) {}

void LoadShedder::start(const http::Routes* routes) {
  routes_ = routes;
  while (workers_.size() < Runtime::current().worker_count()) workers_.push_back(std::make_unique<OfWorker>(target_));
  while (routes != nullptr && database_queues_.size() < routes->names().size())
    database_queues_.push_back(std::make_shared<ShedQueue>(target_));
}

void LoadShedder::note_arrival(http::Request& request) {
  if (is_probe_path(request.path()) || request.path() == check_path_) return;
  ShedQueue& queue = workers_[Worker::current()->index()]->queue;
  const bool is_refused = queue.is_full();
  request.attach(Arrival{is_refused, ShedQueue::Place(is_refused ? nullptr : &queue)});
}

Task<http::Response> LoadShedder::handle(http::Request request) {
  const auto* arrival = request.attached<Arrival>();
  if (arrival == nullptr) return next_(std::move(request));
  if (arrival->is_refused) return shed(is_grpc_call(request), "a worker");
  return admit(std::move(request), arrival->place.leave());
}

Task<http::Response> LoadShedder::admit(http::Request request, std::chrono::nanoseconds waited) {
  co_await EndIfCancelled();  // the client has given up
  if (Result<> in_time = spend_timeout(request.headers, waited); !in_time)
    co_return co_await refuse(is_grpc_call(request), std::move(in_time).error());
  std::optional<DatabaseQueue> database_queue;
  if (const auto route = routes_ != nullptr ? routes_->index_of(request) : std::nullopt) {
    const std::shared_ptr<ShedQueue>& queue = database_queues_.at(*route);
    if (queue->is_full()) co_return co_await shed(is_grpc_call(request), "the database or a pool");
    database_queue.emplace(queue);
  }
  co_return co_await next_(std::move(request));
}

Task<http::Response> LoadShedder::shed(bool is_grpc, std::string_view resource) {
  co_await EndIfCancelled();
  const auto now = steady_now();
  if (warnings_.allows(now)) {
    log::warning("the service is overloaded and rejects requests; add capacity or raise --shed-load",
                 {{"waiting_for", resource}, {"target_ms", target_.count()}});
  }
  auto& turn = workers_[Worker::current()->index()]->next_rejection;
  turn = std::clamp(turn + kRejectionInterval, now - kRejectionBurst * kRejectionInterval, now + kOverloadRetryDelay);
  if (turn > now) co_await sleep_until(turn);
  co_return co_await refuse(is_grpc, overloaded_);
}

Task<http::Response> LoadShedder::refuse(bool is_grpc, Error error) {
  if (!is_grpc) co_return http::error_response(error);
  refused_calls_.fetch_add(1, std::memory_order_relaxed);
  co_return co_await grpc_refusal(std::move(error));
}

}  // namespace skerry::internal
