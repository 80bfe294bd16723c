// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/consul_client.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/discovery/registries/retry_pause.h"
#include "skerry/etcd/connect.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::discovery {
namespace {

constexpr std::size_t kMaxConsulReplyBytes = std::size_t{128} << 20;
// Each watched service holds a connection. A higher max_services raises this limit.
constexpr std::size_t kMaxConsulConnections = 4'096;
// How long Consul holds a blocking query. Short, because only the answer shows that the agent is still there.
constexpr std::chrono::seconds kConsulWait{5};
// Limits the rate of queries for a service that changes all the time.
constexpr std::chrono::milliseconds kConsulQueryPause{20};

http::ClientOptions consul_http_options(std::shared_ptr<net::TlsClient> tls, std::size_t max_services) {
  http::ClientOptions options{.tls = std::move(tls),
                              .max_connections_per_endpoint = std::max(kMaxConsulConnections, 2 * max_services)};
  options.backoff.max = etcd::kReconnectMax;
  return options;
}

}  // namespace

// Clients start at a random agent, which spreads them over the agents.
ConsulClient::ConsulClient(std::vector<net::HostPort> agents, std::shared_ptr<net::TlsClient> tls, ConsulToken token,
                           std::size_t max_services)
    : agents_(std::move(agents)),
      scheme_(tls ? "https" : "http"),
      token_file_(std::move(token.file)),
      token_(std::move(token.value)),
      current_(random_below(agents_.size())),
      http_(consul_http_options(std::move(tls), max_services)) {}

void ConsulClient::leave(std::size_t agent) {
  if (agents_.size() > 1 && current() == agent) current_.set((agent + 1) % agents_.size());
}

// The file may be missing or empty for a moment while it is being replaced.
Task<std::string> ConsulClient::token() {
  if (token_file_.empty()) co_return *token_.get();
  const Result<std::string> read = co_await blocking([file = token_file_] { return read_token_file(file); }).result();
  const bool is_failing = !read || (read->empty() && !token_.get()->empty());
  if (!is_token_file_failing_.exchange(is_failing) && is_failing) {
    log::warning("cannot read the Consul token; using the last one",
                 {{"file", token_file_}, {"error", read ? "the file is empty" : read.error().message()}});
  }
  if (!is_failing) token_.set(*read);
  co_return *token_.get();
}

Task<ConsulReply> ConsulClient::exchange(std::size_t agent, ConsulCall request) {
  const std::string secret = co_await token();
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::RequestHead head{.method = std::move(request.method),
                         .target = std::move(request.target),
                         .authority = agents_[agent].to_string(),
                         .scheme = scheme_};
  if (!secret.empty() && !head.headers.add("x-consul-token", secret)) {
    co_return Error::invalid_argument("the ACL token has a control character");
  }
  http::Response response =
      co_await http_.send(http::Request(std::move(head), std::move(request.body)), agents_[agent]);
  ConsulReply reply{.found = response.status != 404, .body = co_await response.body.read_all(kMaxConsulReplyBytes)};
  const std::string_view index = response.headers.get("x-consul-index").value_or("0");
  std::from_chars(index.data(), index.data() + index.size(), reply.index);
  if (response.status == 200 || response.status == 404) co_return reply;
  // Older agents report some refusals with status 500.
  if (response.status == 401 || response.status == 403 || reply.body.contains("Permission denied")) {
    co_return Error::permission_denied("{}; check the ACL token (CONSUL_HTTP_TOKEN) and its policy",
                                       as_reason(reply.body));
  }
  if (response.status == 400) co_return Error::invalid_argument("{}", as_reason(reply.body));
  co_return with_asked_pause(response.headers,
                             Error::unavailable("status {}: {}", response.status, as_reason(reply.body)));
}

Task<ConsulReply> ConsulClient::call_on(std::size_t agent, ConsulCall request) {
  const std::chrono::milliseconds timeout = request.timeout;
  Result<ConsulReply> reply = co_await with_timeout(timeout, exchange(agent, std::move(request))).result();
  if (reply) co_return *std::move(reply);
  const Code code = reply.error().code();
  Error error =
      Error::make(code == Code::kPermissionDenied || code == Code::kInvalidArgument ? code : Code::kUnavailable,
                  "Consul at {}: {}", agents_[agent].to_string(), reply.error().message());
  if (const auto pause = retry_after(reply.error())) error = retry_after(*pause, std::move(error));
  co_return std::move(error).as_server_fault();
}

Task<ConsulReply> ConsulClient::call(ConsulCall request) {
  const std::size_t first = current();
  for (std::size_t tried = 1;; ++tried) {
    const std::size_t agent = (first + tried - 1) % agents_.size();
    Result<ConsulReply> reply = co_await call_on(agent, request).result();
    if (reply || reply.error().code() != Code::kUnavailable) co_return co_await std::move(reply);
    leave(agent);
    if (tried == agents_.size()) co_return std::move(reply).error();
  }
}

Task<ConsulReply> ConsulClient::until_left(std::size_t agent) {
  Live<std::size_t>::Watcher watcher = current_.watch();
  while (current() == agent) (void)co_await watcher.changed();
  co_return Error::unavailable("Consul at {} has failed another call", agents_[agent].to_string());
}

Task<> ConsulClient::follow(std::string target, OnConnection on_connection, OnReply on_reply) {
  Backoff backoff;
  std::optional<ConsulReply> last;
  for (bool blocks = false;;) {
    const std::size_t agent = current();
    ConsulCall request{.target = target};
    if (blocks) {
      // Index 0 would not block.
      request.target += fmt::format("{}index={}&wait={}s", target.contains('?') ? '&' : '?',
                                    std::max<std::uint64_t>(last->index, 1), kConsulWait.count());
      request.timeout += kConsulWait;
    }
    const auto began = steady_now();
    Task<ConsulReply> asking =
        blocks ? race(call_on(agent, std::move(request)), until_left(agent)) : call(std::move(request));
    Result<ConsulReply> reply = co_await std::move(asking).result();
    if (reply && (!last || reply->body != last->body)) {
      if (Result<> taken = on_reply(*reply, last && reply->index < last->index); !taken) reply = fail(std::move(taken));
    }
    if (reply) {
      if (!blocks) on_connection({});
      // An agent in trouble may answer plain queries, and refuse or cut short those that should block.
      const bool has_blocked = blocks && (reply->index != last->index || reply->body != last->body ||
                                          steady_now() - began >= kConsulWait / 2);
      if (has_blocked) backoff.reset();
      last = *std::move(reply);
      const auto pause = std::exchange(blocks, true) && !has_blocked ? backoff.next() : kConsulQueryPause;
      co_await sleep(pause);
    } else if (std::exchange(blocks, false)) {
      // The next query tries all agents before it reports an outage.
      leave(agent);
      co_await sleep(pause_after(reply.error(), backoff));
    } else {
      if (!last && reply.error().code() != Code::kUnavailable) co_await reply.error();
      on_connection(fail(reply.error()));
      co_await sleep(pause_after(reply.error(), backoff));
    }
  }
}

}  // namespace skerry::discovery
