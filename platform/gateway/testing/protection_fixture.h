// SPDX-License-Identifier: Apache-2.0
//
// Runs a Fixture in simulated time, and looks at its limits and protections as an operator would.
#pragma once

#include <string>
#include <string_view>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry::platform::gateway {

inline void simulate_gateway(std::uint64_t seed, const FixtureBody& body) {
  sim::Simulation simulation({.seed = seed});
  simulation.network().isolate(simulation.add_host("black-hole", [](sim::Host&) -> Task<> { co_return; }));
  telemetry::Telemetry telemetry({.service = "gateway", .log = {.target = telemetry::LogTarget::kNone}});
  const Result<> outcome = simulation.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    Fixture fixture(telemetry);
    Result<> ended = co_await body(&fixture).result();
    co_await fixture.stop();
    co_await std::move(ended);
  });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

/// The host "black-hole" drops all packets.
inline void with_simulated_gateway(const FixtureBody& body) {
  sim::for_each_seed(1, [&](std::uint64_t seed) { simulate_gateway(seed, body); });
}

/// "state" or "state: reason", or "absent".
inline std::string state_of(const Fixture* fixture, std::string_view kind, std::string_view name) {
  for (const MechanismState& state : fixture->gateway->states()) {
    if (state.kind == kind && state.name == name)
      return state.state + (state.reason.empty() ? "" : ": " + state.reason);
  }
  return "absent";
}

inline ::testing::AssertionResult has_text(const std::string& text, std::string_view part) {
  if (text.contains(part)) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << part << " is not in\n" << text;
}

/// Sends GET requests one after the other, and returns how many got status 200.
inline Task<int> successes(Fixture* fixture, std::string target, int requests, std::string header = {},
                           std::string value = {}) {
  int count = 0;
  for (int i = 0; i < requests; ++i) {
    http::Request request = fixture->request("GET", target);
    if (!header.empty()) co_await request.headers.add(header, value);
    if ((co_await Fixture::ask(&fixture->client, std::move(request))).status == 200) ++count;
  }
  co_return count;
}

/// Starts a response and never ends it.
inline Task<http::Response> endless_response(http::Request) {
  co_return http::Response::stream(200, {}, [](http::BodyWriter out) -> Task<> {
    co_await out.write("begin");
    co_await Event().wait();
  });
}

}  // namespace skerry::platform::gateway
