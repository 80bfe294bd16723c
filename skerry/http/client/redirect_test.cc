// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "skerry/http/http_error.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::http {
namespace {

using namespace skerry::http::testing;

/// Redirects "/STATUS/LOCATION" to LOCATION; describes any other request.
Task<Response> redirect_or_describe(Request request) {
  const std::string_view target = request.target;
  if (target.starts_with("/3")) {
    Response response(std::stoi(std::string(target.substr(1, 3))), "moved");
    if (target.size() > 5) co_await response.headers.add("location", target.substr(5));
    co_return std::move(response);
  }
  const std::string body = co_await request.body.read_all(1 << 20);
  const std::string_view api_key = request.headers.get("x-api-key").value_or("-");
  co_return text(fmt::format("{} {} {} type={} key={}", request.method, request.target, body,
                             request.headers.get("content-type").value_or("-"),
                             request.headers.get("authorization").value_or(api_key)));
}

Task<std::string> follow(Client& client, Request request) {
  Response response = co_await client.send(std::move(request));
  std::string body = co_await response.body.read_all(1 << 20);
  co_return std::move(body);
}

Request with_fields(Request request) {
  request.headers.add_validated("content-type", "text/plain");
  request.headers.add_validated("authorization", "secret");
  request.headers.add_validated("x-api-key", "other secret");
  return request;
}

TEST(ClientRedirect, changes_method_to_get_like_browsers) {
  run_served(redirect_or_describe, [](Served served) -> Task<> {
    Client client;
    for (const std::string status : {"301", "302", "303"}) {
      Request post = with_fields(served.request("POST", "/" + status + "//there", "body"));
      EXPECT_EQ(co_await follow(client, std::move(post)), "GET /there  type=- key=secret") << status;
    }
    for (const std::string status : {"307", "308"}) {
      Request post = with_fields(served.request("POST", "/" + status + "//there", "body"));
      EXPECT_EQ(co_await follow(client, std::move(post)), "POST /there body type=text/plain key=secret") << status;
    }
    Request put = with_fields(served.request("PUT", "/302//there", "body"));
    EXPECT_EQ(co_await follow(client, std::move(put)), "PUT /there body type=text/plain key=secret");
    EXPECT_EQ(co_await follow(client, served.request("PUT", "/303//there", "body")), "GET /there  type=- key=-");
    // All requests used one connection.
    EXPECT_EQ(served.server.counters().connections, 1U);
  });
}

TEST(ClientRedirect, strips_credentials_on_cross_origin_redirect) {
  run_served(redirect_or_describe, [](Served served) -> Task<> {
    auto resolver = std::make_shared<StaticResolver>();
    const Endpoints here{{.address = {served.address.ip(), served.address.port()}}};
    resolver->set("mine", here);
    resolver->set("other", here);
    Headers defaults;
    defaults.add_validated("authorization", "default");
    Client client({.resolver = resolver, .headers = defaults});
    const auto get = [](std::string target) { return Request({.target = std::move(target), .authority = "mine"}); };
    EXPECT_EQ(co_await follow(client, get("/302/http://mine/a")), "GET /a  type=- key=default");
    EXPECT_EQ(co_await follow(client, get("/302/http://other/a")), "GET /a  type=- key=-");
    // A redirect back to the first origin does not restore the credentials.
    EXPECT_EQ(co_await follow(client, get("/302/http://other/302/http://mine/a")), "GET /a  type=- key=-");
    EXPECT_EQ(co_await follow(client, with_fields(get("/302/http://other/a"))), "GET /a  type=text/plain key=-");
  });
}

TEST(ClientRedirect, enforces_redirect_limit_and_can_be_disabled) {
  run_served(redirect_or_describe, [](Served served) -> Task<> {
    Client two({.redirects = {.max = 2}});
    EXPECT_EQ(co_await follow(two, served.request("GET", "/302//302//a")), "GET /a  type=- key=-");
    const Result<std::string> third = co_await follow(two, served.request("GET", "/302//302//302//a")).result();
    EXPECT_FALSE(third);
    if (!third) EXPECT_EQ(third.error().code(), Code::kFailedPrecondition);
    Client none({.redirects = {.max = 0}});
    const Response first = co_await none.send(served.request("GET", "/302//a"));
    EXPECT_EQ(first.status, 302);
    Client client;
    const Response nowhere = co_await client.send(served.request("GET", "/302"));
    EXPECT_EQ(nowhere.status, 302) << "there is no Location";
    const net::HostPort server{served.address.ip(), served.address.port()};
    const Response chosen = co_await client.send(served.request("GET", "/302//a"), server);
    EXPECT_EQ(chosen.status, 302) << "the caller has chosen the endpoint";
  });
}

TEST(ClientRedirect, a_streamed_body_is_not_sent_twice) {
  run_served(redirect_or_describe, [](Served served) -> Task<> {
    Client client;
    const auto stream = [] { return Body(std::make_unique<PatternReader>(3, 1)); };
    const Result<std::string> kept = co_await follow(client, served.request("POST", "/307//a", stream())).result();
    EXPECT_FALSE(kept);
    if (!kept) EXPECT_NE(kept.error().message().find("stream"), std::string::npos) << kept.error().message();
    EXPECT_EQ(co_await follow(client, served.request("POST", "/303//a", stream())), "GET /a  type=- key=-");
    EXPECT_EQ(co_await follow(client, served.request("POST", "/303//307//a", stream())), "GET /a  type=- key=-");
  });
}

TEST(ClientRedirect, rejects_https_downgrade_unless_allowed) {
  const skerry::testing::CertificateAuthority authority;
  ServerOptions options;
  options.tls = *net::TlsServer::make({.certificates = {authority.issue({})}});
  const auto trusting = *net::TlsClient::make({.ca = authority.certificate()});
  run_served(redirect_or_describe, [&](Served plain) -> Task<> {
    Server server(redirect_or_describe, options);
    const net::Address address = co_await server.listen(any_port());
    const std::string url = "https://" + address.to_string() + "/302/" + plain.url("/a");
    Client strict({.tls = trusting});
    const Result<Response> refused = co_await strict.get(url).result();
    EXPECT_FALSE(refused);
    if (!refused) EXPECT_NE(refused.error().message().find("allow_downgrade"), std::string::npos);
    Client loose({.tls = trusting, .redirects = {.allow_downgrade = true}});
    const Response followed = co_await loose.get(url);
    EXPECT_EQ(followed.status, 200);
    co_await server.stop(std::chrono::seconds(1));
  });
}

TEST(ClientRedirect, failure_after_redirect_is_not_retry_safe) {
  run_served(redirect_or_describe, [](Served served) -> Task<> {
    auto listener = co_await RawListener::open(any_port());
    const std::string nobody = "http://" + listener->address().to_string() + "/";
    listener.reset();
    Client client;
    const Result<Response> response = co_await client.send(served.request("POST", "/303/" + nobody, "order")).result();
    EXPECT_FALSE(response);
    if (!response) EXPECT_EQ(response.error().code(), Code::kUnavailable);
    if (!response) EXPECT_FALSE(is_retry_safe(response.error())) << "the order may have been taken";
  });
}

}  // namespace
}  // namespace skerry::http
