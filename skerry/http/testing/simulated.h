// SPDX-License-Identifier: Apache-2.0
//
// Servers for tests of short timeouts. In simulated time, a pause of the process cannot make one expire.
#pragma once

#include <functional>
#include <utility>

#include "skerry/http/testing/socket.h"
#include "skerry/sim/simulation.h"

namespace skerry::http::testing {

/// An error fails the test.
inline void run_simulated(const std::function<Task<>()>& body) {
  sim::Simulation simulation({.network = {.max_delay = 0ms}});
  const Result<> outcome = simulation.run([&] { return body(); });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

/// Like run_served.
inline void simulate_served(Handler handler, ServedBody body, ServerOptions options = {}) {
  run_simulated([&] { return serve_during(std::move(handler), options, std::move(body)); });
}

}  // namespace skerry::http::testing
