// SPDX-License-Identifier: Apache-2.0
#include <atomic>

#include "platform/gateway/own_stage_types.h"
#include "platform/gateway/testing/auth_fixture.h"

namespace skerry::platform::gateway {
namespace own_stages_test {

using skerry::gateway::Exchange;
using skerry::gateway::Place;
using skerry::gateway::internal::stage_type;

/// Appends what it sees to a header.
struct Mark {
  std::string text;
  std::vector<int> numbers;
  std::map<std::string, bool> flags;
  std::shared_ptr<std::atomic<int>> calls = std::make_shared<std::atomic<int>>();

  Task<http::Response> handle(Exchange exchange) const {
    http::Headers& headers = exchange.request().headers;
    const std::string who = exchange.identity() != nullptr ? exchange.identity()->subject : "nobody";
    co_await headers.set("marks", fmt::format("{}[{} {} {} {}]", headers.get("marks").value_or(""), text, who,
                                              exchange.route(), ++*calls));
    co_return co_await exchange.next();
  }
};
BOOST_DESCRIBE_STRUCT(Mark, (), (text, numbers, flags))

struct Twice {
  Task<http::Response> handle(Exchange exchange) const {
    (void)co_await exchange.next();
    co_return co_await exchange.next();
  }
};
BOOST_DESCRIBE_STRUCT(Twice, (), ())

Task<> start_with_stages(Fixture* f, std::string yaml) {
  f->base.settings.set(
      OwnStageTypes{{stage_type<Mark>("second", Place::kAfterAuth), stage_type<Mark>("early", Place::kBeforeAuth),
                     stage_type<Mark>("a_third", Place::kAfterAuth), stage_type<Twice>("twice", Place::kAfterAuth)}});
  co_await f->serve("app", [](http::Request request) -> Task<http::Response> {
    co_return http::text(std::string(request.headers.get("marks").value_or("none")));
  });
  co_await f->start_yaml(std::move(yaml));
}

TEST(GatewayOwnStages, run_in_their_places_around_authentication) {
  auth::FakeIssuer issuer;
  with_gateway([&](Fixture* f) -> Task<> {
    co_await f->serve("issuer", issuer.handler());
    const std::string token = "Bearer " + auth::FakeIssuer::token(issuer.key, {.subject = "ann"});
    co_await start_with_stages(f, R"(
auth: {keys: {jwt: {issuer: 'http://issuer', audience: shop}}}
default_access: allow
routes:
  - {name: r, path: /, service: app, auth: keys, stages: {a_third: {text: 1.10}, second: true, early: {text: e}}}
  - {path: /off, service: app, stages: {second: false}}
  - {path: /twice, service: app, stages: {twice: true}})");
    EXPECT_EQ((co_await f->get("/")).status, 401);
    EXPECT_EQ((co_await f->get("/", {{"authorization", token}})).body, "[e nobody r 2][ ann r 1][1.10 ann r 1]");
    EXPECT_EQ((co_await f->get("/off")).body, "none");
    EXPECT_EQ((co_await f->get("/twice")).status, 500);
  });
}

TEST(GatewayOwnStages, keep_their_state_until_their_settings_change) {
  with_gateway([](Fixture* f) -> Task<> {
    const auto yaml = [](std::string_view stages) {
      return fmt::format("routes: [{{path: /, service: app, stages: {}}}]", stages);
    };
    const std::string first = yaml("{second: {text: a, numbers: [1, 2], flags: {on: true}}}");
    co_await start_with_stages(f, first);
    EXPECT_EQ((co_await f->get("/")).body, "[a nobody / 1]");
    co_await f->reload_yaml(first + "\nopenapi: true");
    for (const auto& [stages, reason] : std::map<std::string, std::string>{{"{second: {txet: a}}", "txet"},
                                                                           {"{second: {numbers: [x]}}", "numbers[0]"},
                                                                           {"{second: 3}", "expected a mapping"},
                                                                           {"{second: }", "expected a mapping"},
                                                                           {"[second]", "mapping"},
                                                                           {"{other: true}", "it has second, early"}}) {
      const Result<> reloaded = f->reload_yaml(yaml(stages));
      EXPECT_PRED_FORMAT2(::testing::IsSubstring, reason, reloaded ? "accepted" : reloaded.error().message());
    }
    EXPECT_EQ((co_await f->get("/")).body, "[a nobody / 2]");
    co_await f->reload_yaml(yaml("{second: {text: b}}"));
    EXPECT_EQ((co_await f->get("/")).body, "[b nobody / 1]");
  });
}

}  // namespace own_stages_test
}  // namespace skerry::platform::gateway
