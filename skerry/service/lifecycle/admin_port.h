// SPDX-License-Identifier: Apache-2.0
//
// The admin port of a service. With a control worker, that answers /health and /ready, and passes every other request
// to an ordinary worker. A service that hangs must not look healthy for it, so those two then get no answer.
#pragma once

#include <atomic>
#include <chrono>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/process/readiness.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {

class AdminPort {
 public:
  /// Changes need the token, unless it is empty. With `guards_reads`, so does each is_remote_inspection().
  AdminPort(const std::string& token, bool guards_reads, Readiness& readiness);

  http::Routes& routes() { return routes_; }
  /// For a listen() before open_routes(). /health fails after `allowance`.
  void prepare_for_start(telemetry::Telemetry& telemetry, std::chrono::milliseconds allowance);
  /// Adds the standard routes and serves routes(), which must not change any more.
  void open_routes(telemetry::Telemetry& telemetry);
  bool has_open_routes() const { return has_open_routes_; }

  Task<net::Address> listen(net::Address address);
  /// Run it on the control worker. See RuntimeOptions::hang_timeout.
  Task<> watch_workers();
  Task<> stop();

 private:
  Task<http::Response> handle(http::Request request);

  Readiness& readiness_;
  http::Routes routes_;
  http::Routes starting_routes_;
  /// How many of routes_ are the program's.
  std::size_t own_routes_ = 0;
  std::atomic<bool> has_open_routes_ = false;
  std::atomic<bool> is_local_ = false;
  Event responsive_;
  http::Server server_;
};

}  // namespace skerry::internal
