// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/gateway.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "platform/gateway/cache/cache_store.h"
#include "platform/gateway/chain/arrival.h"
#include "platform/gateway/chain/chain.h"
#include "platform/gateway/listener_flags.h"
#include "platform/gateway/listener_keys.h"
#include "platform/gateway/load_balancing/upstream.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/features.h"
#include "platform/gateway/tcp/pass_through.h"
#include "platform/gateway/tls/tls_front.h"
#include "platform/gateway/tls/tls_settings.h"
#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/http/internal/screened_handler.h"
#include "skerry/net/internal/ipv6_only.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

using LiveChain = Live<std::unique_ptr<const Chain>>;

/// During a reload, a worker turns to its requests after this many routes or components.
constexpr std::size_t kPartsPerTurn = 100;
/// How long a reload waits for the requests of the previous chain. After that, the last of them destroys it at once.
constexpr std::chrono::seconds kMaxCleanupDelay{1};

Task<> destroy_gradually(std::weak_ptr<const Chain> chain, Chain::Remains remains) {
  if (remains.parts.size() <= kPartsPerTurn) co_return;
  for (const auto limit = steady_now() + kMaxCleanupDelay; !chain.expired() && steady_now() < limit;)
    co_await sleep(std::chrono::milliseconds(5));
  (void)co_await blocking([&] { remains.indexes.clear(); }).result();
  for (; !remains.parts.empty(); remains.parts.pop_back()) {
    if (remains.parts.size() % kPartsPerTurn == 0) co_await yield();
  }
}

Task<> run_component(std::shared_ptr<Component> component, std::shared_ptr<Event> dropped) {
  const Result<> ended = co_await race(component->run(), dropped->wait()).result();
  if (!ended) log::error("a background task of the gateway failed", {{"error", ended.error().message()}});
}

/// Keeps one task per component of the current configuration.
Task<> follow_components(LiveChain chain, Scope* scope) {
  using Running = std::map<std::shared_ptr<Component>, std::shared_ptr<Event>>;
  Running running;
  LiveChain::Watcher watcher = chain.watch();
  for (LiveChain::Snapshot now = chain.get();; now = co_await watcher.changed()) {
    Running before = std::exchange(running, {});
    for (const auto& [key, entry] : (*now)->components()) {
      if (running.size() % kPartsPerTurn == kPartsPerTurn - 1) co_await yield();
      running.insert(before.extract(entry.component));
      std::shared_ptr<Event>& dropped = running[entry.component];
      if (dropped) continue;
      dropped = std::make_shared<Event>();
      scope->go(run_component, entry.component, dropped);
    }
    for (const auto& [component, dropped] : before) dropped->set();
  }
}

Task<> run_components(LiveChain chain, std::shared_ptr<Event> stopping, std::shared_ptr<Event> stopped) {
  // Moved, so that nothing of the gateway is left in this task once `stopped` is set.
  Task<> following = with_scope([&](Scope& scope) { return follow_components(std::move(chain), &scope); });
  (void)co_await race(std::move(following), stopping->wait()).result();
  stopped->set();
}

/// The labels under which the metrics name the chain's routes and upstreams, with their values.
std::set<std::pair<std::string_view, std::string>> metric_labels_of(const Chain& chain) {
  std::set<std::pair<std::string_view, std::string>> labels;
  for (const Route& route : chain.routes()) {
    labels.insert({{"route", route.name}, {"http_route", route.name}, {"target", route.id}});
  }
  for (const TcpRouteSettings& route : chain.options().settings.get<TcpKeys>().routes)
    labels.emplace("route", route.name);
  for (const auto& [key, entry] : chain.components()) {
    const auto* upstream = dynamic_cast<const Upstream*>(entry.component.get());
    if (upstream != nullptr) labels.insert({{"service", upstream->name()}, {"target", upstream->name()}});
  }
  return labels;
}

Result<std::unique_ptr<const Chain>> successor_of(const Chain& previous, GatewayOptions options,
                                                  telemetry::Metrics& metrics) {
  const Sections& running = previous.options().settings;
  options.server = previous.options().server;
  options.settings.set(running.get<ListenerKeys>());
  if (!options.settings.get<TlsKeys>().tls || !running.get<TlsKeys>().tls) options.settings.set(running.get<TlsKeys>());
  return Chain::make(std::move(options), metrics, previous.components());
}

void retire_removed_series(const Chain& previous, const Chain& next, telemetry::Metrics& metrics) {
  auto removed = metric_labels_of(previous);
  for (const auto& label : metric_labels_of(next)) {
    if (removed.erase(label) == 0) metrics.restore(label.first, label.second);
  }
  for (const auto& [label, value] : removed) metrics.retire(label, value);
}

Result<> check_listeners(const GatewayOptions& options) {
  const std::optional<TlsSettings>& tls = options.settings.get<TlsKeys>().tls;
  if (tls && !tls->handshake.certificates.empty() && !options.settings.get<ListenerFlags>().certificate.chain.empty())
    log::warning("--tls-cert replaces gateway.tls.certificates, which are not served");
  // A dry run knows neither the flags nor the keys that have references.
  if (tls || options.server.tls || options.settings.get<DryRun>().is_on) return {};
  for (const auto& [name, listener] : options.settings.get<ListenerKeys>().listeners) {
    if (listener.tls) return fail(Error::invalid_argument("gateway.listeners.{}.tls: also set gateway.tls", name));
  }
  return {};
}

}  // namespace

Result<std::unique_ptr<Gateway>> Gateway::make(GatewayOptions options) {
  for (const Feature& feature : all_features()) {
    if (feature.listener == nullptr) continue;
    if (Result<> set = feature.listener(options.settings, options.server); !set) return fail(std::move(set));
  }
  if (Result<> usable = check_listeners(options); !usable) return fail(std::move(usable));
  telemetry::Metrics& metrics = telemetry::current().metrics();
  Result<std::unique_ptr<const Chain>> chain = Chain::make(std::move(options), metrics, {});
  if (!chain) return fail(std::move(chain));
  return std::unique_ptr<Gateway>(new Gateway(*std::move(chain), metrics));
}

Gateway::Gateway(std::unique_ptr<const Chain> first, telemetry::Metrics& metrics)
    : metrics_(metrics),
      chain_(std::move(first)),
      tcp_(std::make_shared<TcpServer>([live = chain_] { return (*live.get())->tcp(); }, chain()->options(), metrics)) {
  servers_.push_back(make_server(std::string(kMainListener), true));
}

std::unique_ptr<http::Server> Gateway::make_server(std::string listener, bool with_tls) {
  http::ServerOptions options = chain()->options().server;
  if (chain()->tls()) options.tls = make_tls_front([this] { return chain()->tls(); });
  options.tls = with_tls && options.tls ? with_pass_through(options.tls, listener, tcp_) : nullptr;
  http::internal::ScreenedHandler handler{
      .screen =
          [this](http::Request& request) {
            if (request.headers.contains("tracestate") || request.headers.contains("baggage"))
              screen_trace_headers(request, chain()->options());
          },
      .handler = [this, name = std::move(listener)](
                     http::Request&& request) { return Chain::handle(chain(), std::move(request), name); },
      .has_successor = [this] { return has_successor_.load(); }};
  return std::make_unique<http::Server>(std::move(handler), std::move(options));
}

Gateway::~Gateway() { stopping_->set(); }

std::shared_ptr<const Chain> Gateway::chain() const {
  LiveChain::Snapshot owner = chain_.get();
  const Chain* current = owner->get();
  return {std::move(owner), current};
}

Task<net::Address> Gateway::listen(net::Address address) {
  if (stopped_) co_return co_await servers_.front()->listen(address);
  Result<net::Address> bound = co_await open(address).result();
  if (!bound) {
    if (!chain()->options().settings.get<ListenerKeys>().listeners.empty())
      co_await stop_servers(std::chrono::nanoseconds(0));
    co_return std::move(bound).error();
  }
  stopped_ = std::make_shared<Event>();
  go_named("gateway components", run_components, chain_, stopping_, stopped_);
  co_return *bound;
}

Task<net::Address> Gateway::open(net::Address address) {
  const std::shared_ptr<const Chain> current = chain();
  std::vector<MechanismState> states;
  const auto& listeners = current->options().settings.get<ListenerKeys>().listeners;
  if (address.family() == AF_INET && address.port() != 0) net::leave_ipv4_free(address.port());
  for (const auto& [name, listener] : listeners) {
    const auto ip = net::Address::from_ip(listener.address.host, listener.address.port);
    if (ip && ip->family() == AF_INET && ip->port() != 0) net::leave_ipv4_free(ip->port());
  }
  for (const auto& [name, listener] : listeners) {
    if (!listener.tcp) servers_.push_back(make_server(name, listener.tls));
    Result<net::Address> bound = co_await net::resolve_first(listener.address).result();
    if (bound) {
      Task<net::Address> opening = listener.tcp ? tcp_->listen(name, *bound) : servers_.back()->listen(*bound);
      bound = co_await std::move(opening).result();
    }
    if (!bound) co_return std::move(bound).error().annotate("gateway.listeners." + name);
    ports_.push_back(bound->port());
    const std::string_view scheme = listener.tls ? "https://" : "http://";
    const std::string url = std::string(listener.tcp ? kTcpScheme : scheme) + bound->to_string();
    states.push_back({.kind = "listener", .name = name, .state = "active", .details = {{"url", url}}});
  }
  const net::Address bound = co_await servers_.front()->listen(address);
  ports_.push_back(bound.port());
  listener_states_.set(std::move(states));
  co_return bound;
}

Task<> Gateway::stop_servers(std::chrono::nanoseconds limit) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const std::unique_ptr<http::Server>& server : servers_)
      scope.go([&server, limit] { return server->stop(limit); });
    co_await tcp_->stop(limit);
  });
}

Task<> Gateway::stop(std::chrono::nanoseconds limit) {
  co_await stop_servers(limit);
  stopping_->set();
  if (stopped_) co_await stopped_->wait();
}

bool Gateway::uses_tls() const { return chain()->options().server.tls || chain()->tls(); }

Result<> Gateway::reconfigure(GatewayOptions options) {
  const std::lock_guard lock(reconfiguring_);
  const std::shared_ptr<const Chain> previous = chain();
  Result<std::unique_ptr<const Chain>> next = successor_of(*previous, std::move(options), metrics_);
  if (!next) return fail(std::move(next));
  retire_removed_series(*previous, **next, metrics_);
  chain_.set(*std::move(next));
  return {};
}

Task<> Gateway::reload(GatewayOptions options, std::function<bool()> commit) {
  std::shared_ptr<const Chain> previous = chain();
  Chain::Remains remains;
  std::unique_ptr<const Chain> next = co_await blocking([&]() -> Result<std::unique_ptr<const Chain>> {
    Result<std::unique_ptr<const Chain>> made = successor_of(*previous, std::move(options), metrics_);
    if (!made) return made;
    retire_removed_series(*previous, **made, metrics_);
    remains = previous->remains();
    return made;
  });
  if (commit && !commit()) {
    co_await blocking([&] { retire_removed_series(*next, *previous, metrics_); });
    remains = next->remains();
    next.reset();
    co_return co_await destroy_gradually({}, std::move(remains));
  }
  chain_.set(std::move(next));
  const std::weak_ptr<const Chain> former = std::exchange(previous, nullptr);
  co_await destroy_gradually(former, std::move(remains));
}

Result<> Gateway::set_routes(std::vector<Route> routes) {
  GatewayOptions options = chain()->options();
  options.routes = std::move(routes);
  return reconfigure(std::move(options));
}

Task<http::Response> Gateway::handle(http::Request request) {
  return Chain::handle(chain(), std::move(request), kMainListener);
}

std::vector<RouteSummary> Gateway::route_summaries() const {
  const std::shared_ptr<const Chain> current = chain();
  std::vector<RouteSummary> summaries;
  for (const Route& route : current->routes()) {
    summaries.push_back(
        {.id = route.id,
         .path = route.pattern(),
         .is_prefix = route.path.empty(),
         .methods = route.methods,
         .hosts = route.hosts,
         .service = route.service,
         .url = route.url,
         .deadline_ms = route.deadline.value_or(route.usual_deadline(current->options().limits.deadline)).count()});
  }
  return summaries;
}

std::vector<MechanismState> Gateway::states() const {
  const std::shared_ptr<const Chain> current = chain();
  std::vector<MechanismState> states = *listener_states_.get();
  for (const auto& [key, entry] : current->components()) entry.component->report(states);
  std::ranges::sort(states, {}, [](const MechanismState& state) { return std::tie(state.kind, state.name); });
  return states;
}

std::shared_ptr<CacheStore> Gateway::cache() const {
  const std::shared_ptr<const Chain> current = chain();
  for (const auto& [key, entry] : current->components()) {
    if (auto store = std::dynamic_pointer_cast<CacheStore>(entry.component)) return store;
  }
  return nullptr;
}

Result<> Gateway::set_switch(const SwitchRequest& request) {
  const std::shared_ptr<const Chain> current = chain();
  bool is_taken = false;
  for (const auto& [key, entry] : current->components()) {
    Result<bool> taken = entry.component->set_switch(request);
    if (!taken) return fail(std::move(taken));
    is_taken = is_taken || *taken;
  }
  if (!is_taken) {
    return fail(Error::not_found("there is no {} switch named \"{}\"; `skerry ctl gateway` lists the mechanisms",
                                 request.kind, request.name));
  }
  log::info("gateway switch set", {{"kind", request.kind}, {"name", request.name}, {"position", request.position}});
  return {};
}

}  // namespace skerry::platform::gateway
