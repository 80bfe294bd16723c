// SPDX-License-Identifier: Apache-2.0
//
// RequestGate stands between the gateway and a supervised service. The gateway passes each request
// through it, and the service's supervisor says how many the ready instances can take. The other requests wait in order
// of arrival. The gate also measures the demand from which the supervisor decides how many instances to run.
//
//   auto gate = std::make_shared<RequestGate>(RequestGateOptions{.service = "risk"});
//   options.settings.set(SupervisedServices{.gates = {{"risk", gate}}});
//   co_await gate->wanted().wait();
//   gate->set_capacity(50);
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry::platform::gateway {

struct RequestGateOptions {
  std::string service;
  std::size_t max_waiting = 10'000;
  std::chrono::milliseconds wait_timeout{30'000};
  /// Whether a WebSocket or an event stream, which has no deadline, stays in flight after its response has begun.
  bool counts_streams = true;
};

/// The demand since the previous sample.
struct DemandSample {
  /// The average number of requests that were in flight or waiting.
  double concurrency = 0;
  /// Whether there was any request, even a refused one.
  bool is_active = false;
};

/// Thread-safe. Must be owned by a shared_ptr.
class RequestGate : public std::enable_shared_from_this<RequestGate> {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit RequestGate(RequestGateOptions options);

  /// Waits until there is room. The request counts as in flight while the returned object lives. Fails with
  /// UNAVAILABLE and a retry-after hint; the detail "reason" is TOO_MANY_WAITING, START_TIMEOUT, AT_CAPACITY, or that
  /// of refuse().
  Task<std::shared_ptr<const void>> enter();

  /// Sets how many requests may be in flight, and ends a refusal.
  void set_capacity(std::size_t requests);
  /// Fails the waiting requests, and all new ones until set_capacity(). Clients see the message and the reason.
  void refuse(const std::string& message, std::string reason);
  /// Records demand that does not pass through the gate.
  void note_demand();
  /// Set by demand while the capacity is zero, until the next sample.
  Event& wanted() { return wanted_; }
  DemandSample take_sample();

  RequestGateOptions options() const;
  /// Requests that are waiting keep their timeout.
  void set_options(RequestGateOptions options);
  std::size_t waiting() const;
  std::size_t in_flight() const;
  /// Whether a request that was let through before `time` is still in flight.
  bool has_requests_from_before(TimePoint time) const;

 private:
  class Ticket;

  std::optional<Error> enqueue(Ticket& ticket);
  void leave(Ticket& ticket);
  Error timeout_error() const;
  // The following are called with the mutex held.
  void mark_active();
  void integrate(TimePoint now);
  void admit_waiting(TimePoint now);

  Event wanted_;
  mutable std::mutex mutex_;
  RequestGateOptions options_;
  /// Both in order of arrival.
  std::list<Ticket*> waiting_;
  std::list<Ticket*> in_flight_;
  std::size_t capacity_ = 0;
  std::optional<Error> refusal_;
  bool is_active_ = false;
  /// The integral of the number of requests from `sampled_at_` to `changed_at_`.
  double request_seconds_ = 0;
  TimePoint sampled_at_;
  TimePoint changed_at_;
};

/// What a supervisor in the same process, or the project file, says about the services. Put it into
/// GatewayOptions::settings.
struct SupervisedServices {
  /// By the name of the service.
  std::map<std::string, std::shared_ptr<RequestGate>> gates = {};
  /// These are called over HTTP/1.1, unless a route names its protocol.
  std::set<std::string> http1 = {};
  /// Where triggers post events, by service or delivery_origin(). Only a route that names such a path takes clients
  /// there. An origin or a path that is not known is empty, and a route that may lead there is refused.
  std::multimap<std::string, std::string> delivery_paths = {};
};

}  // namespace skerry::platform::gateway
