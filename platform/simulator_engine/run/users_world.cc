// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/users_world.h"

#include <algorithm>

#include "platform/simulator_engine/run/identity_provider.h"
#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"
#include "skerry/service/internal/service_jobs.h"

namespace skerry::platform::simulator {
namespace {

// A user who retries at once must not keep simulated time from passing.
constexpr Millis kFailureDelay{10};
constexpr Millis kRegistryRetryDelay{500};
constexpr Millis kJobPollDelay{100};

Task<> request_job(Service* app, std::string job, std::shared_ptr<std::optional<Result<>>> outcome) {
  skerry::internal::ServiceJobs* jobs = skerry::internal::ServiceJobs::of(*app);
  *outcome = fail(Error::not_found("it has no jobs"));
  if (jobs == nullptr) co_return;
  outcome->reset();
  const auto requested = co_await jobs->request_run(std::move(job)).result();
  *outcome = requested ? Result<>() : fail(requested.error());
}

}  // namespace

Machine& UsersWorld::service_named(const std::string& name) {
  Machine* service = stage_.machine(name);
  if (service == nullptr)
    stage_.end(kValidTest, fmt::format("the system has no service '{}'; add it with service()", name));
  return *service;
}

Task<http::Response> UsersWorld::send(std::string method, std::string url, std::string body,
                                      testing::TestHeaders headers) {
  looks_.note_request(method);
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
    const bool is_outside = system_.outside_urls.contains(uri->host);
    request.authority = is_outside ? uri->authority() : service_named(uri->authority()).name;
    if (is_outside) request.scheme = uri->scheme;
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
  stage_.reach(std::string(kNoteState) + telemetry::bounded_text(text, telemetry::kMaxSpanNameBytes));
}

Task<> UsersWorld::await_job(std::string service, std::string job) {
  Machine& machine = service_named(service);
  const Instant deadline = steady_now() + stage_.options().settle_timeout;
  for (bool is_requested = false; !is_requested && steady_now() < deadline; co_await sleep(kJobPollDelay)) {
    const auto serves = [&](const Instance& one) { return one.node->machine == &machine && one.is_ready(); };
    const auto instance = std::ranges::find_if(cluster_.instances(), serves);
    if (instance == cluster_.instances().end()) continue;
    const Node& node = *instance->node;
    const auto outcome = std::make_shared<std::optional<Result<>>>();
    go_on(node.runtime->worker(0), "job request", request_job, instance->launch->app.get(), job, outcome);
    for (const int life = node.life; !*outcome && node.life == life;) co_await sleep(kFailureDelay);
    if (*outcome && !**outcome && (*outcome)->error().code() == Code::kNotFound)
      give_up(Error((*outcome)->error()).annotate(fmt::format("run_job(\"{}\", \"{}\")", service, job)));
    is_requested = *outcome && **outcome;
  }
  const char* query =
      R"(select name from skerry_job where name = ? and state like '%"manual":true%' and state not like '%"runs":[]%')";
  while (steady_now() < deadline && !reader_.texts(machine, query, {job}).empty()) co_await sleep(kJobPollDelay);
}

sim::Headers UsersWorld::bearer_of(const auth::Identity& identity, std::string audience, const std::string& issuer) {
  const auto provider =
      std::ranges::find_if(system_.providers, [&](const auto& one) { return issuer.empty() || one.issuer == issuer; });
  if (provider == system_.providers.end())
    give_up(Error::failed_precondition("sign_in() needs System::identity_provider({})", issuer));
  const Result<std::string> token = token_of(*provider, identity, std::move(audience));
  if (!token) give_up(token.error());
  return sim::Headers().with("authorization", "Bearer " + *token);
}

std::vector<sql::Row> UsersWorld::rows(const std::string& service, const std::string& sql,
                                       const std::vector<sql::Value>& arguments) {
  if (stage_.is_telling()) looks_.note_query(service, sql);
  Result<std::vector<sql::Row>> found =
      reader_.read(service_named(service), sql, sql::internal::without_types(arguments));
  if (!found && found.error().code() == Code::kAborted) {
    if (!looks_.rule().empty()) throw TableIsLocked(found.error().message());  // tidy: allow(throw) see the type
    give_up(
        Error::aborted("{}: {} has locked the table, and a user's query cannot wait. Ask the service instead, or "
                       "read the table in a rule.",
                       sql, service));
  }
  if (!found) give_up(found.error());
  return *std::move(found);
}

}  // namespace skerry::platform::simulator

namespace skerry::sim {

Task<> World::run_job(std::string service, std::string job) {
  return dynamic_cast<platform::simulator::UsersWorld&>(*this).await_job(std::move(service), std::move(job));
}

Headers World::sign_in(const auth::Identity& identity, std::string audience, const std::string& issuer) {
  return dynamic_cast<platform::simulator::UsersWorld&>(*this).bearer_of(identity, std::move(audience), issuer);
}

}  // namespace skerry::sim
