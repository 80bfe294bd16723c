// SPDX-License-Identifier: Apache-2.0
//
// A search passes only with evidence, and says what it has not shown.
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/process/options.h"
#include "skerry/saga/runner.h"
#include "skerry/schedule/job.h"
#include "skerry/service/api_client.h"
#include "skerry/simulator/fault_point.h"

namespace users_code {
int visits = 0;
skerry::sql::Database* database = nullptr;
}  // namespace users_code

namespace skerry::platform::simulator {
namespace {

constexpr const char* kInvalid = "the test is valid";

sim::Report calm_search(const sim::System& system) { return sim::search(system, {.seeds = 0}); }

TEST(Evidence, a_rule_must_hold_on_every_instance) {
  sim::System system({.gateway = "routes: [{path_prefix: /, service: app}]", .settle_timeout = 10s});
  const sim::SetUp set_up = [](Service& app) {
    const auto own = std::make_shared<int>(0);
    app.post("/value", [own]() -> Task<Ping> { co_return Ping{* own = 1}; });
    app.get("/value", [own]() -> Task<Ping> { co_return Ping{*own}; });
  };
  system.service("app", set_up, {.instances = 2});
  system.users(1, [](World& world, int) -> Task<> { co_await world.post("/value"); });
  system.eventually("it is fresh", [](World& world) -> Task<> {
    const http::Response response = co_await world.get("/value");
    EXPECT_EQ(response.body.bytes(), to_json(Ping{1}));
  });
  for (const char* seed : {"1", "2", "3"}) EXPECT_TRUE(breaks(replay(system, seed), "it is fresh", "number"));
}

TEST(Evidence, a_rule_must_stay_true_unless_it_changes_data_itself) {
  int looks = 0;
  sim::System system = system_that(add_mark);
  system.eventually("now and then", [&](World&) { EXPECT_EQ(looks++ % 2, 0); });
  EXPECT_TRUE(breaks(replay(system), "now and then", "had been true just before"));
  system = system_that(add_mark);
  system.eventually("one more", [](World& world) -> Task<> {
    co_await world.post("http://app/act");
    EXPECT_EQ(world.number("app", "select count(*) from marks"), 2);
  });
  EXPECT_TRUE(breaks(replay(system), "", "\"one more\" may change data"));
}

TEST(Evidence, a_server_error_without_a_fault_is_reported_although_a_retry_succeeds) {
  int calls = 0;
  sim::System system = system_that([&](Service&) -> Task<> {
    if (++calls == 1) co_await Error::internal("cold");
  });
  system.users(1, [](World& world, int) -> Task<> { co_await world.post("http://app/act"); });
  EXPECT_TRUE(breaks(calm_search(system), "", "Even without a fault, app answered POST /act: 500."));
  EXPECT_FALSE(replay(system, "1,crash:_broker:time:0:10").text.contains("Even without a fault"));
}

TEST(Evidence, the_requests_of_a_rule_and_of_prepare_are_not_those_of_the_users) {
  const auto refuse = [](Service&) -> Task<> { co_await Error::permission_denied("no"); };
  sim::System system =
      system_that(refuse, [](Service& app) { app.get("/ping", []() -> Task<Ping> { co_return Ping(); }); });
  system.eventually("it answers", [](World& world) -> Task<> { co_await world.get("http://app/ping"); });
  EXPECT_TRUE(breaks(calm_search(system), kInvalid, "POST http://app/act: 403"));
  system = system_that(add_mark);
  system.prepare([](World& world) -> Task<> { co_await world.post("http://app/typo"); });
  EXPECT_TRUE(breaks(calm_search(system), "", "A request of prepare() failed: POST http://app/typo: 404"));
}

TEST(Evidence, idle_users_are_reported_although_a_service_works) {
  sim::System system;
  system.service("app", [](Service& app) {
    app.database({kMarks});
    app.background("ticker", [&app]() -> Task<> {
      for (;; co_await sleep(50ms)) co_await add_mark(app);
    });
  });
  system.users(2, [](World&, int) -> Task<> { co_return; });
  EXPECT_TRUE(breaks(calm_search(system), "", "The users did nothing."));
  EXPECT_FALSE(calm_search(system_that(add_mark)).text.contains("The users did nothing."));
}

TEST(Evidence, a_test_without_work_or_success_is_invalid) {
  const auto refuse = [](Service&) -> Task<> { co_await Error::permission_denied("no"); };
  EXPECT_TRUE(breaks(calm_search(system_that(refuse)), kInvalid, "POST http://app/act: 403"));
  EXPECT_TRUE(passes(calm_search(system_that(refuse, nullptr, {.without_checks = {sim::Check::kUsersSucceed}}))));
  sim::System idle;
  idle.service("app", [](Service&) {});
  idle.users(1, [](World&, int) -> Task<> { co_return; });
  EXPECT_TRUE(breaks(calm_search(idle), kInvalid, "no work"));
}

TEST(Evidence, a_test_that_meets_an_unknown_host_or_feature_is_invalid) {
  const auto calling = [](const char* url, sim::SystemOptions options = {}) {
    return calm_search(
        system_that([url](Service& app) -> Task<> { (void)co_await app.http_client().get(url).result(); }, nullptr,
                    std::move(options)));
  };
  EXPECT_TRUE(breaks(calling("https://api.pay.example/x"), kInvalid, "outside(\"https://api.pay.example\""));
  EXPECT_TRUE(breaks(calling("http://billing/x"), kInvalid, "service(\"billing\""));
  EXPECT_TRUE(passes(calling("http://billing/x", {.without_checks = {sim::Check::kNothingUnknown}})));
  const auto echo = [](Service& app) -> Task<> {
    (void)co_await with_timeout(5s, app.client<skerry::testing::EchoService>()->Echo({})).result();
  };
  EXPECT_TRUE(breaks(calm_search(system_that(echo)), kInvalid, "EchoService/Echo"));
  const auto notify = [](Service& app) { return app.database().notify("news"); };
  EXPECT_TRUE(breaks(calm_search(system_that(notify)), kInvalid, "a feature that is not available"));
}

void set_up_idle_work(Service& app) {
  app.get("/unused/{id}", []() -> Task<> { co_return; });
  app.subscribe<Ping>("pings", [](Ping) -> Task<> { co_return; });
  app.schedule("nightly", "0 3 * * *", [&app](const schedule::Run&) { return add_mark(app); });
  const auto sagas = std::make_shared<saga::Runner>(app.database());
  app.on_start([sagas]() -> Task<> {
    saga::Definition<Ping> trip("trip", 1);
    trip.step("book").run([](saga::Call<Ping>&) -> Task<> { co_return; });
    co_await sagas->add(trip);
  });
}

TEST(Evidence, the_report_names_what_never_ran) {
  const sim::Report report = calm_search(system_that(add_mark, set_up_idle_work));
  EXPECT_EQ(report.never_ran, (std::vector<std::string>{"app: the handler of Ping", "app: the job nightly",
                                                        "app: the route GET /unused/{id}", "app: the step trip/book"}));
  EXPECT_TRUE(breaks(report, "", "Never ran"));
}

TEST(Evidence, a_job_runs_at_its_date_or_when_a_user_asks) {
  using namespace std::chrono;
  const auto wait = [](Service&) -> Task<> { co_await sleep(20s); };
  const auto start = sys_days(2030y / June / 1) + 2h + 59min + 45s;
  EXPECT_TRUE(passes(replay(system_that(wait, set_up_idle_work, {.start_time = start})), "note: 1 marks"));
  sim::System system = system_that(add_mark, set_up_idle_work);
  system.users(1, [](World& world, int) -> Task<> {
    co_await world.run_job("app", "nightly");
    EXPECT_EQ(world.number("app", "select count(*) from marks"), 2);
  });
  EXPECT_TRUE(passes(replay(system)));
  system.users(1, [](World& world, int) { return world.run_job("app", "weekly"); });
  EXPECT_TRUE(breaks(replay(system), kInvalid, "weekly"));
}

TEST(Evidence, what_should_happen_sometimes_must_happen_in_some_run) {
  sim::System system = system_that([](Service& app) -> Task<> {
    if (sim::fault_point("full")) co_await Error::resource_exhausted("full");
    co_await add_mark(app);
  });
  system.sometimes("status 429");
  system.sometimes("app: answered POST /act: 204");
  system.sometimes("no mark is left",
                   [](World& world) { return world.number("app", "select count(*) from marks") == 0; });
  EXPECT_TRUE(breaks(calm_search(system), "status 429", "happened in no run"));
  EXPECT_TRUE(passes(sim::search(system, {.seeds = 30}), "fault: point"));
  system.sometimes("two marks", [](World& world) { return world.number("app", "select count(*) from marks") == 2; });
  EXPECT_TRUE(breaks(sim::search(system, {.seeds = 30}), "two marks", "happened in no run"));
  EXPECT_FALSE(sim::fault_point("full"));
}

TEST(Evidence, global_variables_that_hold_state_are_named) {
  const auto count = [](Service&) -> Task<> { co_return void(++users_code::visits); };
  sim::System system = system_that(count, [](Service& app) { users_code::database = &app.database(); });
  system.prepare([](World& world) -> Task<> { co_await world.post("http://app/act"); });
  const sim::Report report = calm_search(system);
  EXPECT_TRUE(breaks(report, "", "app changes the global variable users_code::visits"));
  EXPECT_TRUE(breaks(report, "", "users_code::database"));
  EXPECT_EQ(calm_search(system_that(add_mark)).remarks, std::vector<std::string>());
}

TEST(Evidence, each_instance_has_its_own_environment) {
  sim::System system;
  for (const char* name : {"a", "b"}) {
    const sim::SetUp set_up = [](Service& app) {
      app.get("/", [config = app.config<Ping>()]() -> Task<http::Response> {
        co_return http::text(fmt::format("{} {}", process_variable("WHO").value_or("nobody"), config.get()->number));
      });
    };
    system.service(name, set_up, {.environment = {{"WHO", name}, {"SKERRY_CONFIG_NUMBER", "7"}}});
  }
  system.users(1, [](World& world, int) -> Task<> {
    for (const std::string name : {"a", "b"}) {
      const http::Response response = co_await world.get("http://" + name + "/");
      EXPECT_EQ(response.body.bytes(), name + " 7");
    }
    EXPECT_EQ(process_variable("WHO"), std::nullopt);
  });
  EXPECT_TRUE(passes(replay(system)));
}

TEST(Evidence, an_outside_server_calls_back_through_the_gateway) {
  const auto search = [](const char* partner) {
    sim::System system(
        {.gateway = "routes: [{path_prefix: /, service: app}]", .gateway_url = "https://api.shop.example"});
    system.outside(partner, [](Service& app) {
      app.post("/pay", [&app] { return app.http_client().post("https://api.shop.example/hook", "", "text/plain"); });
    });
    system.service("app", [](Service& app) {
      app.post("/pay", [&app] { return app.http_client().post("https://pay.example/pay", "", "text/plain"); });
      app.post("/hook", []() -> Task<> { co_return; });
    });
    system.users(1, [](World& world, int) -> Task<> { co_await world.post("/pay"); });
    return calm_search(system);
  };
  EXPECT_TRUE(passes(search("https://pay.example"), "app: answered POST /hook: 204"));
  EXPECT_TRUE(breaks(search("https://pay.example:8443"), kInvalid, "Give outside() the scheme and port"));
}

TEST(Evidence, an_api_client_reaches_the_stand_in_and_repeats_a_call_whose_answer_was_lost) {
  sim::System system({.gateway = "routes: [{path_prefix: /, service: app}]"});
  system.outside("https://api.pay.example", [](Service& app) {
    app.database({kMarks});
    app.post("/v1/charges", [&app] { return add_mark(app); });
  });
  system.service("app", [](Service& app) {
    const ApiClient pay(app, "pay", {.url = "https://api.pay.example/v1", .key = ApiKey::bearer("key")});
    app.post("/pay", [pay] { return pay.post("/charges", {}, {.headers = {{"Idempotency-Key", "1"}}}); });
  });
  system.users(1, [](World& world, int) -> Task<> {
    const http::Response paid = co_await world.post("/pay");
    world.note(fmt::format("{} {}", paid.status, world.number("api.pay.example", "select count(*) from marks")));
  });
  EXPECT_TRUE(passes(calm_search(system), "note: 204 1"));
  EXPECT_TRUE(passes(replay(system, "1,lost-answer:api.pay.example:request/POST/v1/charges:1:0"), "note: 204 2"));
}

TEST(Evidence, two_identity_providers_have_their_own_keys_and_algorithms) {
  sim::System system(
      {.gateway = "routes: [{path: /act, service: app, auth: staff}]\n"
                  "auth: {staff: {jwt: {issuer: 'https://staff.example', audience: shop, algorithms: [RS256]}}}"});
  system.identity_provider("https://login.example");
  system.identity_provider("https://staff.example", "RS256");
  system.service("app", [](Service& app) { app.post("/act", []() -> Task<> { co_return; }); });
  system.users(1, [](World& world, int) -> Task<> {
    const http::Response buyer = co_await world.post("/act", "", world.sign_in({.subject = "u1"}, "shop"));
    const http::Response clerk =
        co_await world.post("/act", "", world.sign_in({.subject = "u1"}, "shop", "https://staff.example"));
    world.note(fmt::format("{} {}", buyer.status, clerk.status));
  });
  const sim::Report report = replay(system);
  EXPECT_TRUE(passes(report, "note: 401 204"));
  EXPECT_EQ(replay(system).trace_hash, report.trace_hash);
}

TEST(Evidence, names_a_handler_whose_event_went_elsewhere_a_failing_job_and_the_faults_that_no_run_had) {
  sim::System system = system_that(publish_ping, [](Service& app) {
    app.subscribe<Ping>("other-pings", [](Ping) -> Task<> { co_return; });
    app.schedule("nightly", "0 3 * * *", [](schedule::Run) -> Task<> { co_await Error::internal("broken"); });
  });
  system.users(1, [](World& world, int) { return world.run_job("app", "nightly"); });
  const sim::Report report = sim::search(system, {.seeds = 1});
  EXPECT_TRUE(breaks(report, "", "app: the handler of Ping"));
  EXPECT_TRUE(breaks(report, "", "Even without a fault, app logged"));
  EXPECT_TRUE(breaks(report, "", "No run had these faults: "));
}

TEST(Evidence, an_outside_server_and_an_identity_provider_have_stand_ins) {
  sim::System system({.gateway = "routes: [{path: /pay, service: app, auth: main}]\n"
                                 "auth: {main: {jwt: {issuer: 'https://login.example', audience: shop}}}"});
  system.identity_provider("https://login.example");
  system.outside("https://api.pay.example", [](Service& app) {
    app.database({kMarks});
    app.post("/charges", [&app] { return add_mark(app); });
  });
  system.service("app", [](Service& app) {
    app.post("/pay", [&app] { return app.http_client().post("https://api.pay.example/charges", "", "text/plain"); });
  });
  system.users(1, [](World& world, int) -> Task<> {
    const http::Response refused = co_await world.post("/pay");
    const http::Response paid = co_await world.post("/pay", "", world.sign_in({.subject = "u1"}, "shop"));
    world.note(fmt::format("{} {} {}", refused.status, paid.status,
                           world.number("api.pay.example", "select count(*) from marks")));
  });
  const sim::Report report = calm_search(system);
  EXPECT_TRUE(passes(report, "note: 401 204 1"));
  EXPECT_TRUE(report.text.contains("stood in for https://api.pay.example")) << report.text;
  EXPECT_EQ(calm_search(system).trace_hash, report.trace_hash);
  EXPECT_TRUE(passes(replay(system, "1,lost-answer:api.pay.example:request/POST/charges:1:0"), "note: 401 502 1"));
}

}  // namespace
}  // namespace skerry::platform::simulator
