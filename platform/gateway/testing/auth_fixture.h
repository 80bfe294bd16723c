// SPDX-License-Identifier: Apache-2.0
//
// A gateway with an identity provider, and a service that lists the headers that it gets.
#pragma once

#include <source_location>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/auth/testing/fake_issuer.h"

namespace skerry::platform::gateway {

inline Task<http::Response> list_fields(http::Request request) {
  std::string text = co_await request.body.read_all(kMaxFixtureBodyBytes);
  for (const auto [name, value] : request.headers) text += fmt::format("[{}: {}]", name, value);
  for (const auto [name, value] : request.body.trailers()) text += fmt::format("[{}: {}]", name, value);
  co_return http::text(std::move(text));
}

class GatewayAuth : public ::testing::Test {
 protected:
  void run(const std::string& yaml, const std::function<Task<>()>& body) {
    with_gateway(
        [&](Fixture* fixture) -> Task<> {
          f = fixture;
          f->base.server.tls = tls;
          co_await f->serve("app", list_fields);
          co_await f->serve("issuer", issuer.handler());
          co_await f->start_yaml(yaml);
          co_await body();
        },
        2);
  }
  /// Follows no redirects.
  Task<Answer> expect(int status, std::string target, std::initializer_list<http::Headers::Field> headers = {},
                      std::source_location caller = std::source_location::current()) const {
    http::Request request = f->request("GET", std::move(target));
    for (const auto& [name, value] : headers) co_await request.headers.add(name, value);
    http::Client client({.redirects = {.max = 0}});
    Answer answer = co_await Fixture::ask(&client, std::move(request));
    EXPECT_EQ(answer.status, status) << "line " << caller.line() << ": " << answer.body;
    co_return std::move(answer);
  }
  std::string bearer(const auth::Identity& identity) const {
    return "bearer " + auth::FakeIssuer::token(issuer.key, identity);
  }

  auth::FakeIssuer issuer;
  std::shared_ptr<net::TlsServer> tls;
  Fixture* f = nullptr;
};

}  // namespace skerry::platform::gateway
