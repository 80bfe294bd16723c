// SPDX-License-Identifier: Apache-2.0
#include "platform/hosts/hosts.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "platform/hosts/host_problems.h"
#include "platform/supervisor/on_worker.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::hosts {
namespace {

constexpr std::chrono::milliseconds kHostsInterval{500};
// After this time without the registry, nobody is known to send the alerts, so every host does.
constexpr std::chrono::seconds kTimeUntilAllSend{15};
constexpr std::chrono::seconds kOwnProblemsTimeout{2};
constexpr std::chrono::seconds kLeaveTimeout{2};
constexpr std::size_t kMaxConcurrentReports = 16;

HostState state_in_registry(const KnownHost& host) {
  return host.joined_at != 0 ? HostState::kUp : host.record.has_stopped ? HostState::kStopped : HostState::kLost;
}

Task<std::vector<dashboard::Problem>> problems_or_failure(std::shared_ptr<dashboard::ApiGroup> group) {
  auto found = co_await with_timeout(kOwnProblemsTimeout, group->problems()).result();
  if (found) co_return *std::move(found);
  dashboard::Problem failure{.id = "unchecked/" + group->subject(),
                             .title = "Cannot check " + group->subject(),
                             .cause = found.error().message()};
  co_return std::vector<dashboard::Problem>(1, failure);
}

}  // namespace

Hosts::Hosts(HostsOptions options) : options_(std::move(options)), worker_(*Worker::current()) {}

Task<> Hosts::run(std::shared_ptr<skerry::etcd::Client> registry, std::string url) {
  const HostRecord own{options_.name, options_.address, options_.address.empty() ? "" : std::move(url)};
  co_await race(membership_.run(std::move(registry), own), with_scope([this](Scope& scope) { return follow(scope); }),
                keep_checking_contact(), leaving_.wait());
}

Task<> Hosts::leave() {
  (void)co_await with_timeout(kLeaveTimeout, membership_.announce_stop()).result();
  (void)co_await with_timeout(kLeaveTimeout, send_last_copies()).result();
  leaving_.set();
}

Task<> Hosts::send_last_copies() {
  for (const auto known = membership_.hosts(); const auto& [name, host] : known) {
    const std::shared_ptr<Peer> peer = peer_named(name);
    if (peer != nullptr && host.is_callable()) co_await peer->send(host, collector_);
  }
}

Task<> Hosts::follow(Scope& scope) {
  for (;; co_await skerry::internal::pause_between_rounds(kHostsInterval)) {
    const std::map<std::string, KnownHost> known = membership_.hosts();
    note_changes(known);
    if (options_.address.empty()) continue;
    const std::chrono::nanoseconds outside = membership_.time_outside();
    membership_.set_fails_to_notify(collector_->fails_to_notify());
    if (outside.count() == 0) {
      inherit_notified(known);
      sends_alerts_ = membership_.is_sender(options_.name);
    }
    if (outside >= kTimeUntilAllSend) sends_alerts_ = true;
    std::map<std::string, std::shared_ptr<Peer>> peers;
    for (const auto& [name, host] : known) {
      if (name == options_.name || host.record.url.empty()) continue;
      std::shared_ptr<Peer>& peer = peers[name] = peer_named(name);
      if (peer != nullptr) continue;
      peer = std::make_shared<Peer>(options_.token, options_.name);
      scope.go([this, named = name, peer] { return keep_sending(named, peer); });
    }
    const std::lock_guard lock(peers_mutex_);
    peers_.swap(peers);
  }
}

// The record of a host that has gone is soon outdated, so only the host that sends at that moment takes it.
void Hosts::inherit_notified(const std::map<std::string, KnownHost>& known) {
  const std::lock_guard lock(peers_mutex_);
  std::erase_if(notified_, [&](const auto& record) {
    const auto host = known.find(record.first);
    if (host != known.end() && host->second.joined_at != 0) return false;
    const Result<> taken =
        membership_.is_sender(options_.name) ? collector_->adopt_notified(record.second) : Result<>();
    if (!taken) {
      options_.terminal->say(fmt::format("warning: the receivers may not hear the end of what {} has sent: {}",
                                         record.first, taken.error().message()));
    }
    return true;
  });
}

// The first sight of a host is no change.
void Hosts::note_changes(const std::map<std::string, KnownHost>& known) {
  std::erase_if(noted_, [&](const auto& one) { return !known.contains(one.first); });
  for (const auto& [name, host] : known) {
    const HostState state = state_in_registry(host);
    HostState& noted = noted_.try_emplace(name, state).first->second;
    if (std::exchange(noted, state) == state || name == options_.name) continue;
    const bool is_lost = state == HostState::kLost;
    const std::string text = fmt::format("the host {} {}", name,
                                         is_lost                   ? "is lost"
                                         : state == HostState::kUp ? "is back"
                                                                   : "has stopped");
    // The log is shared, and the timeline needs it once.
    if (options_.address.empty() || membership_.eldest() == options_.name) {
      options_.terminal->note_change({is_lost ? "crash" : "restart"}, {}, text, is_lost ? Tone::kError : Tone::kPlain);
    } else {
      options_.terminal->say(text);
    }
  }
}

Task<> Hosts::keep_sending(std::string name, std::shared_ptr<Peer> peer) {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kHostsInterval);
    if (peer_named(name) != peer) co_return;
    const KnownHost host = membership_.hosts()[name];
    if (host.is_callable()) co_await peer->send(host, collector_);
  }
}

// An outage of the registry alone must not make a load balancer drop every host.
Task<> Hosts::keep_checking_contact() {
  for (;; co_await skerry::internal::pause_between_rounds(kHostsInterval)) {
    bool expects_others = false;
    bool has_contact = membership_.time_outside().count() == 0;
    for (const auto known = membership_.hosts(); const auto& [name, host] : known) {
      const std::shared_ptr<Peer> peer = peer_named(name);
      if (has_contact || peer == nullptr || host.joined_at == 0) continue;
      expects_others = true;
      has_contact = (co_await peer->ping(host.record.url).result()).has_value();
    }
    if (const bool is_connected = has_contact || !expects_others; is_connected != *is_connected_.get())
      is_connected_.set(is_connected);
  }
}

std::shared_ptr<Peer> Hosts::peer_named(const std::string& name) {
  const std::lock_guard lock(peers_mutex_);
  const auto found = peers_.find(name);
  return found == peers_.end() ? nullptr : found->second;
}

void Hosts::copy(collector::ExportCopy copy) {
  const auto shared = std::make_shared<const collector::ExportCopy>(std::move(copy));
  const std::lock_guard lock(peers_mutex_);
  for (const auto& peer : peers_) peer.second->add(shared);
}

void Hosts::serve_peers(http::Routes& routes, collector::Collector& collector) {
  collector_ = &collector;
  http::RouteGroup group = routes.group(kPeerPrefix);
  group.get("/report", [this](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await on_worker<HostReport>(&worker_, [this] { return own_report(true); })));
  });
  group.post("/silences", [this](http::Request request) -> Task<http::Response> {
    co_await collector_->merge_silences(co_await request.body.read_all(kMaxPeerBodyBytes));
    co_return http::json("{}");
  });
  group.post("/notified/{host}", [this](http::Request request) -> Task<http::Response> {
    std::string record = co_await request.body.read_all(kMaxPeerBodyBytes);
    const std::lock_guard lock(peers_mutex_);
    notified_[request.param("host")] = std::move(record);
    co_return http::json("{}");
  });
  group.post("/v1/{signal}", [this](http::Request request) { return take_copy(std::move(request)); });
}

Task<http::Response> Hosts::take_copy(http::Request request) {
  collector::ExportCopy copy{.path = "/v1/" + request.param("signal"),
                             .body = {},
                             .is_json = request.headers.get("content-type") == "application/json"};
  copy.body = co_await request.body.read_all(kMaxPeerBodyBytes);
  co_await collector_->store_copy(std::move(copy));
  co_return http::json("{}");
}

Task<HostReport> Hosts::own_report(bool with_problems) {
  HostReport report = co_await options_.describe();
  if (!with_problems) co_return std::move(report);
  const auto groups = co_await parallel_map(options_.own_groups, kMaxConcurrentReports, problems_or_failure);
  for (const auto& found : groups) std::ranges::copy(found, std::back_inserter(report.problems));
  co_return std::move(report);
}

Task<HostStatus> Hosts::status_of(KnownHost host) {
  const std::string& name = host.record.name;
  HostStatus status{.name = name, .address = host.record.address, .is_this = name == options_.name};
  const bool sends_its_own = status.address.empty() && (status.is_this || host.joined_at != 0);
  status.sends_alerts = sends_its_own || (status.is_this ? sends_alerts() : membership_.is_sender(name));
  if (status.is_this) {
    status.report = co_await own_report(false);
    co_return std::move(status);
  }
  status.state = state_in_registry(host);
  if (status.state != HostState::kUp || status.address.empty() || options_.address.empty()) co_return std::move(status);
  std::shared_ptr<Peer> peer = peer_named(name);
  if (peer == nullptr) peer = std::make_shared<Peer>(options_.token, options_.name);
  status.missed_exports = peer->missed();
  status.send_failure = peer->lasting_failure();
  Result<HostReport> report = co_await peer->report(host.record.url).result();
  if (report) {
    status.report = *std::move(report);
  } else {
    status.state = HostState::kUnreachable;
    status.reason = fmt::format("{} cannot ask {}: {}", options_.name, host.record.url, report.error().message());
  }
  co_return std::move(status);
}

Task<AllHosts> Hosts::list() {
  std::map<std::string, KnownHost> known = membership_.hosts();
  known[options_.name].record = {options_.name, options_.address};
  std::vector<KnownHost> all;
  all.reserve(known.size());
  for (auto& entry : known) all.push_back(std::move(entry.second));
  AllHosts listed;
  listed.hosts = co_await parallel_map(std::move(all), kMaxConcurrentReports,
                                       [this](const KnownHost& host) { return status_of(host); });
  co_return std::move(listed);
}

Task<AllHosts> Hosts::forget(std::string name) {
  co_await membership_.forget(std::move(name));
  co_return co_await list();
}

void Hosts::add_routes(http::Routes& routes) {
  routes.get("/api/hosts", [this](http::Request) -> Task<http::Response> {
    co_return http::json(to_json(co_await on_worker<AllHosts>(&worker_, [this] { return list(); })));
  });
  routes.post("/api/hosts/{name}/forget", [this](http::Request request) -> Task<http::Response> {
    const std::string name = request.param("name");
    const AllHosts left = co_await on_worker<AllHosts>(&worker_, [&] { return forget(name); });
    co_return dashboard::describe_change(http::json(to_json(left)), "forgot the host " + name);
  });
}

Task<std::vector<dashboard::Problem>> Hosts::problems() {
  return on_worker<std::vector<dashboard::Problem>>(&worker_, [this] { return find_problems(); });
}

Task<std::vector<dashboard::Problem>> Hosts::find_problems() {
  const AllHosts all = co_await list();
  std::vector<dashboard::Problem> found = problems_of(all.hosts);
  if (!*is_connected_.get()) {
    // The fault is more likely here than with all the others.
    std::erase_if(found, [](const dashboard::Problem& one) { return one.id.starts_with("host/away/"); });
    found.push_back({.id = "host/cut-off/" + options_.name,
                     .severity = dashboard::Severity::kCritical,
                     .title = fmt::format("The host {} reaches neither the registry nor another host", options_.name),
                     .cause = fmt::format("check the network of {}", options_.address)});
  } else if (const Result<>& trouble = membership_.trouble();
             !trouble && membership_.time_outside() >= kTimeUntilAllSend) {
    found.push_back({.id = "host/outside/" + options_.name,
                     .title = fmt::format("The host {} cannot join the others", options_.name),
                     .cause = trouble.error().message()});
  }
  for (const auto& [lock, holder] : membership_.lost_locks()) {
    found.push_back({.id = fmt::format("host/lock/{}/{}", options_.name, lock),
                     .severity = dashboard::Severity::kError,
                     .title = fmt::format("The host {} goes on with {} without its lock", options_.name, lock),
                     .cause = fmt::format("{} took the lock while this host was cut off; check that the two runs have "
                                          "not disturbed each other",
                                          holder)});
  }
  co_return std::move(found);
}

}  // namespace skerry::platform::hosts
