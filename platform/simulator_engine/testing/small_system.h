// SPDX-License-Identifier: Apache-2.0
//
// A system of one service named "app" and one user, for the simulator's own tests.
#pragma once

#include <string>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/events/service_bus.h"
#include "skerry/simulator/explore.h"
#include "skerry/sql/database.h"

namespace skerry::platform::simulator {

using namespace std::chrono_literals;
using sim::World;

struct Ping {
  int number = 0;
};
BOOST_DESCRIBE_STRUCT(Ping, (), (number))

inline constexpr const char* kMarks = "create table marks (mark int)";

/// The service has the table `marks`. The user posts to /act at once, and `act` handles that.
inline sim::System system_that(const std::function<Task<>(Service&)>& act, const sim::SetUp& more = nullptr,
                               sim::SystemOptions options = {}, sim::SimulatedServiceOptions service = {}) {
  options.arrival_interval = 0ms;
  options.settle_timeout = 30s;
  sim::System system(std::move(options));
  system.service(
      "app",
      [act, more](Service& app) {
        app.database({kMarks});
        app.post("/act", [&app, act] { return act(app); }, {http::public_route()});
        if (more) more(app);
      },
      std::move(service));
  system.users(1, [](World& world, int) -> Task<> {
    const http::Response response = co_await world.post("http://app/act");
    world.note(fmt::format("status {}", response.status));
  });
  system.eventually("marks", [](World& world) {
    world.note(fmt::format("{} marks", world.number("app", "select count(*) from marks")));
  });
  return system;
}

inline Task<> add_mark(Service& app) { co_await app.database().execute("insert into marks values (1)"); }
inline Task<> publish_ping(Service& app) { return app.publish("pings", Ping{1}); }

inline sim::SimulatedServiceOptions deployed_on(const char* url, int instances = 1) {
  return {.instances = instances, .environment = {{"SKERRY_DATABASE", url}}};
}

inline sim::Report replay(const sim::System& system, std::string schedule = "0") {
  return sim::search(system, {.replay = std::move(schedule)});
}

inline ::testing::AssertionResult passes(const sim::Report& report, const std::string& state = {}) {
  if (report.passed() && (state.empty() || report.reached.contains(state))) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << report.text;
}

inline ::testing::AssertionResult breaks(const sim::Report& report, std::string_view rule, std::string_view text) {
  if (report.broken == rule && report.text.contains(text)) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << report.text;
}

}  // namespace skerry::platform::simulator
