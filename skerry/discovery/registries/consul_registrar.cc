// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/consul_registrar.h"

#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/consul_format.h"
#include "skerry/discovery/registries/retry_pause.h"
#include "skerry/http/uri.h"

namespace skerry::discovery {
namespace {

// Leaves time to reach another agent before a TTL of 5 s has passed.
constexpr std::chrono::milliseconds kHeartbeatTimeout{1'500};

}  // namespace

ConsulRegistrar::ConsulRegistrar(ConsulClient& client, Live<Instance> instance, RegistrarOptions options)
    : client_(client),
      instance_(std::move(instance)),
      options_(std::move(options)),
      id_(consul_id(name_of(*instance_.get()))) {}

Task<> ConsulRegistrar::run() {
  return finally(race(beat_repeatedly(), tidy_repeatedly()), [this] { return deregister_everywhere(); },
                 {.timeout = options_.session.revoke_timeout, .prefer_cancellation = true});
}

Task<> ConsulRegistrar::beat(std::size_t agent) {
  // An agent without a leader accepts heartbeats, but nobody sees them.
  const ConsulReply leader =
      co_await client_.call_on(agent, {.target = "/v1/status/leader", .timeout = kHeartbeatTimeout});
  const bool has_leader = leader.found && !leader.body.starts_with("\"\"");
  const Live<Instance>::Snapshot current = instance_.get();
  bool known = false;
  if (home_ == agent && current == registered_) {
    const Result<ConsulReply> passed =
        co_await client_
            .call_on(agent, {.method = "PUT",
                             .target = "/v1/agent/check/pass/" + http::percent_encode("alive:" + id_),
                             .timeout = kHeartbeatTimeout})
            .result();
    // An agent that has forgotten the check answers with 404 or 500, depending on its version.
    known = passed && passed->found;
  }
  if (!has_leader) co_await Error::unavailable("Consul has no leader");
  if (known && failures_ >= client_.agent_count() && options_.on_state) options_.on_state({});
  if (known) co_return;
  if (consul_id(name_of(*current)) != id_) {
    co_await Error::invalid_argument("{}: the namespace, service and id of a registered instance cannot change", id_);
  }
  std::string body = co_await consul_registration(*current, options_.session.ttl);
  used_.insert(agent);
  const ConsulReply reply = co_await client_.call_on(
      agent,
      {.method = "PUT", .target = "/v1/agent/service/register?replace-existing-checks=true", .body = std::move(body)});
  if (!reply.found)
    co_await Error::unavailable("the server has no agent API; check that the URL names Consul's HTTP port");
  home_ = agent;
  registered_ = current;
  if (options_.on_state) options_.on_state({});
}

Task<> ConsulRegistrar::beat_repeatedly() {
  Backoff backoff;
  for (std::size_t agent = client_.current();;) {
    Live<Instance>::Watcher changes = instance_.watch();
    Result<> beaten = co_await beat(agent).result();
    if (beaten) {
      failures_ = 0;
      backoff.reset();
      (void)co_await with_timeout(std::chrono::milliseconds(options_.session.ttl) / 4, changes.changed()).result();
      continue;
    }
    // A recovering cluster also refuses valid tokens.
    const Code code = beaten.error().code();
    const bool is_final = code == Code::kInvalidArgument || (code == Code::kPermissionDenied && !home_);
    if ((++failures_ == client_.agent_count() || is_final) && options_.on_state) options_.on_state(beaten);
    if (is_final) co_await Error(beaten.error());
    client_.leave(agent);
    agent = (agent + 1) % client_.agent_count();
    if (failures_ % client_.agent_count() == 0) co_await sleep(pause_after(beaten.error(), backoff));
  }
}

Task<> ConsulRegistrar::deregister_from(std::size_t agent) {
  const Result<ConsulReply> removed =
      co_await client_
          .call_on(agent, {.method = "PUT", .target = "/v1/agent/service/deregister/" + http::percent_encode(id_)})
          .result();
  // Consul gives no code of its own for a service that the agent does not have.
  if (home_ != agent && (removed || removed.error().message().contains("Unknown service"))) used_.erase(agent);
}

// Removes what earlier agents still have once they answer again.
Task<> ConsulRegistrar::tidy_repeatedly() {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(options_.session.ttl);
    const std::set<std::size_t> agents = used_;
    for (const std::size_t agent : agents) {
      if (failures_ == 0 && home_ != agent) co_await deregister_from(agent);
    }
  }
}

Task<> ConsulRegistrar::deregister_everywhere() {
  const std::set<std::size_t> agents = used_;
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const std::size_t agent : agents) scope.go([this, agent] { return deregister_from(agent); });
    co_return;
  });
}

}  // namespace skerry::discovery
