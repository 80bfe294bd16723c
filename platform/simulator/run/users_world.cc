// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator/run/users_world.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"

namespace skerry::platform::simulator {
namespace {

// A user who retries at once must not keep simulated time from passing.
constexpr Millis kFailureDelay{10};
constexpr Millis kRegistryRetryDelay{500};

}  // namespace

Machine& UsersWorld::service_named(const std::string& name) {
  Machine* service = stage_.machine(name);
  if (service == nullptr)
    stage_.end(kValidTest, fmt::format("the system has no service '{}'; add it with service()", name));
  return *service;
}

Task<http::Response> UsersWorld::send(std::string method, std::string url, std::string body,
                                      testing::TestHeaders headers) {
  const bool has_body = !body.empty();
  http::Request request = testing::make_request(std::move(method), url, headers, std::move(body));
  if (has_body && !request.headers.get("content-type"))
    request.headers.add_validated("content-type", "application/json");
  request.scheme = "http";
  if (url.starts_with('/')) {
    if (stage_.machine(kGateway) == nullptr)
      stage_.end(kValidTest,
                 fmt::format("{0} needs a gateway; set one in SystemOptions, or call http://SERVICE{0}", url));
    request.authority = request.headers.get("host").value_or("gateway");
    request.headers.remove("host");
  } else {
    const Result<http::Uri> uri = http::Uri::parse(url);
    if (!uri) stage_.end(kValidTest, fmt::format("expected /path or http://SERVICE/path, got '{}'", url));
    request.authority = service_named(uri->authority()).name;
    request.target = uri->target();
  }
  Result<http::Response> response =
      co_await with_timeout(stage_.options().call_timeout, exchange(std::move(request), url.starts_with('/'))).result();
  if (response) co_return *std::move(response);
  co_await sleep(kFailureDelay);
  http::Response failed = http::text(response.error().to_string());
  failed.status = response.error().code() == Code::kDeadlineExceeded ? 504 : 503;
  co_return failed;
}

Task<http::Response> UsersWorld::exchange(http::Request request, bool by_gateway) {
  http::Response response;
  if (by_gateway) {
    const net::HostPort gateway{stage_.machine(kGateway)->nodes.front()->host->address(0).ip(), kServicePort};
    response = co_await app().http_client().send(std::move(request), gateway);
  } else {
    response = co_await app().http_client().send(std::move(request));
  }
  response.body = http::Body(co_await response.body.read_all(testing::kMaxStreamedResponseBytes));
  co_return response;
}

Task<> UsersWorld::configure(config::ConfigKey key, std::string text) {
  co_await key.validate();
  const auto registry = co_await skerry::etcd::connect({.endpoints = {registry_url()}});
  for (;;) {
    const auto stored = co_await registry->put(key.path(), text).result();
    if (stored) break;
    const Code code = stored.error().code();
    if (code == Code::kInvalidArgument || code == Code::kResourceExhausted) co_await stored.error();
    co_await sleep(kRegistryRetryDelay);
  }
  stage_.tell(Weight::kLifecycle, users_.node->name, fmt::format("set {} to {}", key.path(), text));
}

void UsersWorld::note(const std::string& text) {
  stage_.tell(Weight::kLifecycle, users_.node->name, text, telemetry::current_span().trace_id);
  stage_.reach("note: " + telemetry::bounded_text(text, telemetry::kMaxSpanNameBytes));
}

std::vector<sql::Row> UsersWorld::rows(const std::string& service, const std::string& sql,
                                       const std::vector<sql::Value>& arguments) {
  Result<std::vector<sql::Row>> found =
      reader_.read(service_named(service), sql, sql::internal::without_types(arguments));
  if (!found) give_up(found.error());
  return *std::move(found);
}

}  // namespace skerry::platform::simulator
