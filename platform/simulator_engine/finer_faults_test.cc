// SPDX-License-Identifier: Apache-2.0
//
// The faults of single calls, links and clocks do what they say.
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/queue/queue.h"
#include "skerry/saga/runner.h"

namespace skerry::platform::simulator {
namespace {

TEST(FinerFaults, one_request_is_held_repeated_or_failed) {
  const sim::System system = system_that(add_mark, nullptr, {.call_timeout = 1s});
  for (const auto& [fault, ms, status, marks] :
       {std::tuple("hold", 500, 204, 1), std::tuple("hold", 9'000, 504, 1), std::tuple("repeat", 3'000, 204, 2),
        std::tuple("refuse", 0, 503, 0), std::tuple("throttle", 0, 503, 0), std::tuple("lost-answer", 0, 502, 1)}) {
    const sim::Report report = replay(system, fmt::format("1,{}:app:request/POST/act:1:{}", fault, ms));
    EXPECT_TRUE(passes(report, fmt::format("note: status {}", status))) << fault;
    EXPECT_TRUE(passes(report, fmt::format("note: {} marks", marks))) << fault;
  }
}

TEST(FinerFaults, the_search_repeats_only_what_a_proxy_may_repeat) {
  const auto repeats = [](bool any_call) {
    return replay(system_that(add_mark, nullptr, {.repeats_any_call = any_call}),
                  "1,repeat:app:repeatable/POST/act:1:5");
  };
  EXPECT_TRUE(passes(repeats(false), "note: 1 marks"));
  EXPECT_TRUE(passes(repeats(true), "note: 2 marks"));
}

sim::System system_with_two_peers() {
  using skerry::testing::EchoService;
  sim::System system = system_that([](Service& app) -> Task<> {
    const auto echo = co_await with_timeout(2s, app.client<EchoService>()->Echo({})).result();
    const auto other = co_await with_timeout(2s, app.http_client().post("http://other/x", "", "text/plain")).result();
    log::warning(fmt::format("{} {}", echo ? "OK" : code_name(echo.error().code()), other ? other->status : 0));
  });
  system.service("echo",
                 [](Service& app) { app.serve<EchoService>(std::make_shared<skerry::testing::EchoImplementation>()); });
  system.service("other", [](Service& app) { app.post("/x", []() -> Task<> { co_return; }); });
  return system;
}

TEST(FinerFaults, the_calls_between_services_and_single_links_fail) {
  const sim::System system = system_with_two_peers();
  const std::string method =
      fmt::format("request/{}/Echo", grpc::ServiceTraits<skerry::testing::EchoService>::kFullName);
  for (const auto& [fault, seen] : {std::pair<std::string, const char*>("throttle:other:request/POST/x:1:0", "OK 429"),
                                    {"lost-answer:echo:" + method + ":1:0", "UNAVAILABLE 204"},
                                    {"hold:echo:" + method + ":1:5000", "DEADLINE_EXCEEDED 204"},
                                    {"hold:echo:" + method + ":1:500", "OK 204"},
                                    {"cut/other:app:request/POST/act:1:9000", "OK 0"}})
    EXPECT_TRUE(passes(replay(system, "1," + fault), fmt::format("app: logged \"{}\"", seen))) << fault;
  EXPECT_TRUE(breaks(replay(system, "1,cut/nobody:app:time:1:1"), "the test is valid", "no nobody"));
}

TEST(FinerFaults, an_instance_that_is_short_of_descriptors_makes_no_more_calls) {
  const sim::System system = system_with_two_peers();
  const std::string both = "app: logged \"OK 204\"";
  EXPECT_TRUE(passes(replay(system, "1"), both));
  const sim::Report report = replay(system, "1,few-descriptors:app:request/POST/act:1:9000");
  EXPECT_TRUE(passes(report, "fault: few-descriptors"));
  EXPECT_FALSE(report.reached.contains(both));
}

// The user starts a saga with a deadline of a minute. Each of its two steps takes `step_time` and has one attempt.
sim::System system_with_a_saga(std::chrono::seconds step_time) {
  const sim::SetUp set_up = [step_time](Service& app) {
    const auto sagas = std::make_shared<saga::Runner>(app.database());
    app.on_start([sagas, step_time]() -> Task<> {
      saga::Definition<Ping> trip("trip", 1);
      trip.deadline(1min);
      for (const char* name : {"book", "pay"}) {
        trip.step(name).timeout(2min).retry({.max_attempts = 1}).run([step_time](saga::Call<Ping>&) -> Task<> {
          co_await sleep(step_time);
        });
      }
      co_await sagas->create_tables();
      co_await sagas->add(trip);
    });
    app.background("sagas", [sagas] { return sagas->run(); });
    app.post("/trip", [&app, sagas]() -> Task<> {
      co_await app.database().transaction([&](sql::Transaction& tx) { return sagas->start(tx, "trip", "t1", Ping()); });
    });
  };
  sim::System system({.arrival_interval = 0ms});
  system.service("app", set_up);
  system.users(1, [](World& world, int) -> Task<> {
    co_await world.post("http://app/trip");
    co_await sleep(20s);
  });
  system.eventually("outcome", [](World& world) {
    world.note(
        fmt::format("{} completed", world.number("app", "select count(*) from skerry_saga where state = 'completed'")));
  });
  return system;
}

TEST(FinerFaults, a_clock_that_jumps_ahead_does_not_end_the_deadline_of_a_saga) {
  const std::string jump = "1,clock-skew:app:time:2000:10800000";
  EXPECT_TRUE(passes(replay(system_with_a_saga(5s), jump), "note: 1 completed"));
  const sim::Report late = replay(system_with_a_saga(70s), jump);
  EXPECT_TRUE(passes(late));
  EXPECT_FALSE(late.reached.contains("note: 1 completed"));
}

TEST(FinerFaults, a_stop_lets_the_only_attempt_of_a_step_finish_and_leaves_the_next_step) {
  EXPECT_TRUE(passes(replay(system_with_a_saga(5s), "1,restart:app:time:2000:100"), "note: 1 completed"));
}

TEST(FinerFaults, one_instance_has_a_clock_of_its_own) {
  sim::System system;
  const sim::SetUp set_up = [](Service& app) {
    app.get("/now", []() -> Task<Ping> {
      co_return Ping{static_cast<int>(system_now().time_since_epoch() / std::chrono::hours(1))};
    });
  };
  system.service("app", set_up, {.instances = 2});
  system.users(1, [](World& world, int) -> Task<> {
    std::set<std::string> hours;
    co_await sleep(1s);
    for (int i = 0; i < 30; ++i) hours.insert((co_await world.get("http://app/now")).body.bytes());
    world.note(fmt::format("{} clocks", hours.size()));
  });
  EXPECT_TRUE(passes(replay(system, "1,instance-skew:app:time:1:7200000"), "note: 2 clocks"));
  EXPECT_TRUE(passes(replay(system, "1,clock-skew:app:time:1:7200000"), "note: 1 clocks"));
}

TEST(FinerFaults, a_call_that_keeps_the_system_from_settling_is_named) {
  sim::System system({.arrival_interval = 0ms, .settle_timeout = 30s});
  system.outside("https://sms.example",
                 [](Service& app) { app.post("/send", []() -> Task<> { co_await sleep(1h); }); });
  system.service("app", [](Service& app) {
    const auto tasks = app.queue<Ping>("tasks");
    app.post("/push", [tasks]() -> Task<> { co_await tasks.push(Ping()); });
    app.work(tasks,
             [&app](Ping) -> Task<> { co_await app.http_client().post("https://sms.example/send", "", "text/plain"); });
  });
  system.users(1, [](World& world, int) -> Task<> { co_await world.post("http://app/push"); });
  const sim::Report report = replay(system);
  EXPECT_TRUE(breaks(report, "the system settles", "Give them a timeout, or raise settle_timeout.\n  In app: "));
  EXPECT_TRUE(report.text.contains("http::Client::post") && !report.text.contains("grpc::")) << report.text;
}

TEST(FinerFaults, a_clock_that_is_behind_does_not_use_up_the_attempts_of_a_task) {
  std::optional<std::chrono::steady_clock::time_point> first;
  const auto work = [&](Service& app) {
    const auto tasks = app.queue<Ping>("tasks", {.partitions = 2});
    app.post("/push", [tasks]() -> Task<> { co_await tasks.push(Ping()); });
    const queue::Queue<Ping>::WorkOptions options{.max_attempts = 10, .backoff = {.first = 4s, .max = 4s}};
    app.work(
        tasks,
        [&](Ping) -> Task<> {
          first = first.value_or(steady_now());
          if (steady_now() < *first + 5s) co_await Error::unavailable("not yet");
        },
        options);
  };
  sim::System system({.arrival_interval = 0ms});
  system.service("app", work, {.instances = 2});
  system.users(1, [](World& world, int) -> Task<> {
    co_await sleep(1s);
    for (int task = 0; task < 8; ++task) co_await world.post("http://app/push");
  });
  for (int seed = 1; seed <= 6; ++seed)
    EXPECT_TRUE(
        passes(replay(system, fmt::format("{},instance-skew:app:time:1:-15000", seed)), "fault: instance-skew"));
}

}  // namespace
}  // namespace skerry::platform::simulator
