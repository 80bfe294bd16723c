// SPDX-License-Identifier: Apache-2.0
//
// LoadShedder rejects the requests that an overloaded service would only queue (--shed-load). Each worker has a queue,
// and each route has one for the database and the pools, so that a slow database costs only the routes that use it. A
// request is rejected before any of its middleware runs, or not at all.
//
// Clients that ask again at once would fill the worker with rejections, behind which the admitted requests would wait
// at every step, with their database connections. So a worker sends its rejections at a limited rate.
//
// The limit of a queue is what leaves it within the target time, from 16 to 10,000 requests. It is forgotten when no
// request has waited for half the target during twenty times the target. A request also does not start if its client
// has cancelled it, or if it has waited longer than its grpc-timeout or connect-timeout-ms.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <vector>

#include "skerry/base/internal/throttle.h"
#include "skerry/http/routes.h"
#include "skerry/resilience/internal/shed_queue.h"

namespace skerry::internal {

/// At this rate, rejections take about a tenth of a worker's time.
inline constexpr std::chrono::microseconds kRejectionInterval{200};
/// A busy worker reads requests in batches. This many rejections need not wait, which would make each cost more.
inline constexpr int kRejectionBurst = 1'000;
/// What a rejected client is asked to wait, and the longest that its answer is held back.
inline constexpr std::chrono::seconds kOverloadRetryDelay{1};

/// Thread-safe after start().
class LoadShedder {
 public:
  /// `check_target` is the instance's own health check, or empty. `next` gets the requests that are admitted.
  LoadShedder(std::chrono::milliseconds target, std::string_view check_target, http::Handler next);

  /// Call it in the runtime, before the first request. `routes` is null if the service has no database and no pool, and
  /// otherwise must not change any more.
  void start(const http::Routes* routes);
  /// For ScreenedHandler::on_arrival.
  void note_arrival(http::Request& request);
  Task<http::Response> handle(http::Request request);
  /// Rejects a request that would wait too long for `resource`, a literal. Call it on an ordinary worker.
  Task<http::Response> shed(bool is_grpc, std::string_view resource);
  Task<http::Response> refuse(bool is_grpc, Error error);

  /// The gRPC calls that were rejected, which no metric of the gRPC server counts.
  std::uint64_t refused_calls() const { return refused_calls_.load(std::memory_order_relaxed); }

 private:
  struct alignas(64) OfWorker {
    explicit OfWorker(std::chrono::milliseconds target) : queue(target) {}
    ShedQueue queue;
    std::chrono::steady_clock::time_point next_rejection;
  };

  Task<http::Response> admit(http::Request request, std::chrono::nanoseconds waited);

  const std::chrono::milliseconds target_;
  const std::string check_path_;
  const http::Handler next_;
  const Error overloaded_;
  const http::Routes* routes_ = nullptr;
  std::vector<std::unique_ptr<OfWorker>> workers_;
  std::vector<std::shared_ptr<ShedQueue>> database_queues_;  // by route
  std::atomic<std::uint64_t> refused_calls_{0};
  skerry::internal::Throttle warnings_{std::chrono::seconds(10)};
};

}  // namespace skerry::internal
