// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/testing/gateway_fixture.h"

#include <boost/json/value.hpp>

#include "platform/gateway/settings.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::gateway {

Result<GatewayOptions> Fixture::options_of(std::string_view yaml) const {
  Result<boost::json::value> document = config::parse_yaml_as_strings(yaml);
  if (!document) return fail(std::move(document));
  GatewayOptions options = base;
  if (!options.resolver) options.resolver = resolver;
  return read_settings(*document, {.folder = folder}, std::move(options));
}

Task<> Fixture::start_yaml(std::string yaml) {
  GatewayOptions options = co_await options_of(yaml);
  co_await start(std::move(options));
}

Result<> Fixture::reload_yaml(std::string_view yaml) {
  Result<GatewayOptions> options = options_of(yaml);
  return options ? gateway->reconfigure(*std::move(options)) : fail(std::move(options));
}

Task<Answer> Fixture::get(std::string target, std::initializer_list<http::Headers::Field> headers) {
  http::Request question = request("GET", std::move(target));
  for (const auto& [name, value] : headers) {
    if (name == "host") {
      question.authority = value;
    } else {
      EXPECT_TRUE(question.headers.add(name, value)) << name;
    }
  }
  if (question.authority == address.to_string()) return ask(&client, std::move(question));
  host_resolver_->set(question.authority, {{.address = {address.ip(), address.port()}}});
  return ask(&host_client_, std::move(question));
}

Task<http::Server*> Fixture::serve(std::string name, http::Handler handler) {
  services_.push_back(std::make_unique<http::Server>(std::move(handler)));
  http::Server* server = services_.back().get();
  const net::Address at = co_await server->listen(http::testing::any_port());
  add_instance(std::move(name), at);
  co_return server;
}

void Fixture::add_instance(std::string name, const net::Address& at) {
  http::Endpoints& endpoints = endpoints_[name];
  endpoints.push_back({.address = {at.ip(), at.port()}});
  resolver->set(std::move(name), endpoints);
}

Task<> Fixture::start(GatewayOptions options) {
  if (!options.resolver) options.resolver = resolver;
  gateway = co_await Gateway::make(std::move(options));
  address = co_await gateway->listen(http::testing::any_port());
}

Task<> Fixture::stop() {
  if (gateway) co_await gateway->stop(std::chrono::seconds(1));
  for (const std::unique_ptr<http::Server>& service : services_) co_await service->stop(std::chrono::seconds(1));
}

Task<Answer> Fixture::read(http::Response response) {
  Answer answer{.status = response.status, .headers = std::move(response.headers), .body = {}, .trailers = {}};
  answer.body = co_await response.body.read_all(kMaxFixtureBodyBytes);
  answer.trailers = response.body.take_trailers();
  co_return std::move(answer);
}

Task<Answer> Fixture::ask(http::Client* client, http::Request request) {
  http::Response response = co_await client->send(std::move(request));
  co_return co_await read(std::move(response));
}

Task<Answer> Fixture::ask(std::string method, std::string target, http::Body body) {
  return ask(&client, request(std::move(method), std::move(target), std::move(body)));
}

static Task<> run_in_fixture(telemetry::Telemetry* telemetry, FixtureBody body) {
  const telemetry::AttachTelemetry attached(*telemetry);
  Fixture fixture(*telemetry);
  Result<> outcome = co_await with_timeout(http::testing::kTestLimit, body(&fixture)).result();
  co_await fixture.stop();
  co_await std::move(outcome);
}

void with_gateway(FixtureBody body, unsigned workers) {
  telemetry::Telemetry telemetry({.service = "gateway"});
  telemetry.spans().open();
  Runtime runtime({.workers = workers});
  const Result<> outcome = runtime.run([&] { return run_in_fixture(&telemetry, std::move(body)); });
  EXPECT_TRUE(outcome) << outcome.error().to_string();
}

Task<http::Response> echo_request_line(http::Request request) {
  std::string line = request.method + " " + request.target + " " + request.authority + " ";
  line += co_await request.body.read_all(kMaxFixtureBodyBytes);
  co_return http::text(std::move(line));
}

std::string refusal_of(std::string_view yaml) {
  std::string refusal;
  with_gateway([&](Fixture* fixture) -> Task<> {
    Result<GatewayOptions> options = fixture->options_of(yaml);
    const auto made = options ? Gateway::make(*std::move(options)) : fail(std::move(options));
    if (!made) refusal = made.error().message();
    co_return;
  });
  return refusal;
}

}  // namespace skerry::platform::gateway
