// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/directory.h"

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/discovery/directory/cache_file.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/registries/service_limit.h"
#include "skerry/http/client.h"

namespace skerry::discovery {
namespace {

// How long the registry has to answer before the cache file takes its place.
constexpr std::chrono::seconds kCacheDelay{1};
// The pause between writes of the cache file, which grows with the file.
constexpr std::chrono::milliseconds kCachePause{200};
constexpr std::chrono::milliseconds kCachePausePerEntry{1};
constexpr std::chrono::seconds kLostProbeInterval{1};
constexpr std::chrono::seconds kLostProbeTimeout{2};
constexpr std::size_t kMaxLostProbes = 32;
// Of the names without instances that callers have asked for, the latest ones are followed for a while.
constexpr std::size_t kMaxUnknownServices = 32;
constexpr std::chrono::seconds kUnknownServiceTime{60};
constexpr std::chrono::seconds kTidyInterval{10};
// How long calls to a service wait for the registry's first list of its instances.
constexpr std::chrono::seconds kFirstListingTimeout{5};

std::size_t max_requested(const Registry* registry) {
  const auto* limit = dynamic_cast<const ServiceLimit*>(registry);
  return limit != nullptr ? limit->max_services : kDefaultMaxServices;
}

// Only a Service, which registers both of these, says who it is. Others may have registered it under any name.
Task<bool> has_been_replaced(http::Client& client, Instance instance, net::HostPort address) {
  if (instance.admin_address.empty() || instance.started_at.empty()) co_return false;
  const Result<ServiceAnswer> answer =
      co_await with_timeout(kLostProbeTimeout, probe_service(client, instance.service, address)).result();
  if (!answer) co_return false;
  // A proxy may not pass the question on, so a nameless answer ends only an instance that has expired anyway.
  if (answer->name.empty()) co_return instance.status.lost && answer->is_other_program;
  co_return answer->name != instance.service;
}

// A lost instance that accepts connections has only lost its way to the registry, unless another service answers.
Task<std::string> key_if_gone(http::Client& client, Instance instance) {
  const net::HostPort address = co_await net::HostPort::parse(instance.address);
  if (instance.status.lost) {
    const Result<> probed = co_await with_timeout(kLostProbeTimeout, probe_tcp(address)).result();
    if (!probed) co_return instance_key(instance);
  }
  const bool is_replaced = co_await has_been_replaced(client, instance, address);
  co_return is_replaced ? instance_key(instance) : std::string();
}

}  // namespace

Directory::Directory(std::shared_ptr<Registry> registry, DirectoryOptions options)
    : registry_(std::move(registry)),
      options_(std::move(options)),
      state_(options_.grace_after_loss, options_.keep_lost) {}

Directory::Directory(std::shared_ptr<etcd::Client> client, DirectoryOptions options)
    : Directory(client ? registry_in(std::move(client)) : std::shared_ptr<Registry>(), std::move(options)) {}

Directory::Directory(std::nullptr_t, DirectoryOptions options)
    : Directory(std::shared_ptr<Registry>(), std::move(options)) {}

Task<> Directory::run() {
  if (registry_ == nullptr) co_await Error::failed_precondition("the directory has no registry");
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([this] { return probe_doubtful(); });
    scope.go([this] { return tidy_repeatedly(); });
    if (!options_.cache_file.empty()) {
      scope.go([this, &scope] { return start_from_cache(scope); });
      scope.go([this] { return keep_cache(); });
    }
    RegistryWatch watcher{
        .namespace_ = options_.namespace_, .requested = requested_, .only_requested = options_.only_requested};
    watcher.on_update = [&](const RegistryUpdate& update) {
      apply(scope, update);
      if (update.is_complete) current_.set();
    };
    watcher.on_warning = [this](const std::string& warning) { warn(warning); };
    if (options_.on_connection) watcher.on_connection = options_.on_connection;
    co_await registry_->watch(std::move(watcher));
  });
}

Task<> Directory::ready() { co_await ready_.wait(); }

Task<> Directory::listed(std::string service) {
  std::shared_ptr<Event> event;
  {
    std::lock_guard lock(mutex_);
    event = kept_service(service).listed;
  }
  co_await event->wait();
}

void Directory::warn(const std::string& warning) const {
  if (options_.on_warning) options_.on_warning(warning);
}

void Directory::apply(Scope& scope, const RegistryUpdate& update) {
  DirectoryState::Change change;
  {
    std::lock_guard lock(mutex_);
    change = state_.apply(update, steady_now());
    publish(change);
    if (state_.has_doubts()) has_doubts_.set();
    if (update.entries.kind == etcd::MirrorUpdate::Kind::kAll) {
      for (const std::string& prefix : update.prefixes) note_listed(prefix);
    }
  }
  if (update.is_complete) ready_.set();
  for (const std::string& warning : change.warnings) warn(warning);
  if (change.expire_at) scope.go([this, when = *change.expire_at] { return expire_at(when); });
}

// Called with the lock held.
void Directory::note_listed(const std::string& prefix) {
  // The empty listing that follows when a service is no longer requested says nothing about that service.
  const Result<InstanceName> one = parse_instance_key(prefix + "any");
  if (one && options_.only_requested && !live_.contains(one->service)) return;
  if (!prefix.starts_with(kServicesRoot) && !prefix.empty() && current_.is_set()) return;
  if (!listed_.insert(prefix).second) return;
  for (auto& [name, service] : live_) {
    if (service_prefix(name, options_.namespace_).starts_with(prefix)) service.listed->set();
  }
}

Task<> Directory::expire_at(DirectoryState::TimePoint when) {
  co_await sleep_until(when);
  std::lock_guard lock(mutex_);
  publish(state_.expire(steady_now()));
}

Task<> Directory::probe_doubtful() {
  for (;;) {
    co_await has_doubts_.wait();
    std::vector<Instance> doubtful;
    {
      std::lock_guard lock(mutex_);
      doubtful = state_.take_doubtful();
    }
    // A client for each round, so that no connection outlasts the process that it leads to.
    http::Client client;
    const std::vector<std::string> keys = co_await parallel_map(
        doubtful, kMaxLostProbes, [&client](Instance instance) { return key_if_gone(client, std::move(instance)); });
    std::vector<Instance> gone;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (!keys[i].empty()) gone.push_back(std::move(doubtful[i]));
    }
    DirectoryState::Change change;
    {
      std::lock_guard lock(mutex_);
      publish(state_.forget_lost(keys, steady_now()));
      change = state_.forget_replaced(gone);
      publish(change);
      if (!state_.has_doubts()) has_doubts_.reset();
    }
    for (const std::string& warning : change.warnings) warn(warning);
    if (has_doubts_.is_set()) co_await sleep(kLostProbeInterval);
  }
}

Task<> Directory::start_from_cache(Scope& scope) {
  (void)co_await with_timeout(kCacheDelay, current_.wait()).result();
  if (current_.is_set()) co_return;
  Result<std::vector<etcd::KeyValue>> cached =
      co_await blocking([path = options_.cache_file, source = options_.cache_source] {
        return read_cache_file(path, source);
      }).result();
  if (!cached && cached.error().code() != Code::kNotFound) warn("ignored: " + cached.error().message());
  if (!cached || current_.is_set()) co_return;
  {
    // What the registry has reported in the meantime is newer.
    std::lock_guard lock(mutex_);
    std::erase_if(*cached, [&](const etcd::KeyValue& entry) {
      return std::ranges::any_of(listed_, [&](const std::string& prefix) { return entry.key.starts_with(prefix); });
    });
  }
  apply(scope, {.entries = {.key_values = *std::move(cached)}, .prefixes = {}});
  // Requesting the services makes sure that the registry replaces their cached instances.
  for (const std::string& service : services()) request(service);
  std::lock_guard lock(mutex_);
  // The file may be older than the addresses' present owners.
  state_.doubt_all();
  has_doubts_.set();
  for (const std::string& service : state_.services()) note_listed(service_prefix(service, options_.namespace_));
}

Task<> Directory::keep_cache() {
  co_await current_.wait();
  bool failing = false;
  for (;;) {
    Live<std::uint64_t>::Watcher watcher = changes_.watch();
    std::vector<etcd::KeyValue> entries;
    {
      std::lock_guard lock(mutex_);
      entries = state_.entries();
    }
    const auto pause = kCachePause + kCachePausePerEntry * static_cast<std::int64_t>(entries.size());
    // An empty list is of no use to the next start, and an older one may be.
    if (!entries.empty()) {
      auto write = [path = options_.cache_file, source = options_.cache_source, kept = std::move(entries)] {
        return write_cache_file(path, source, kept);
      };
      const Result<> written = co_await blocking(std::move(write)).result();
      if (!written && !failing) warn("cannot keep the last known instances: " + written.error().message());
      failing = !written;
    }
    co_await sleep(pause);
    (void)co_await watcher.changed();
  }
}

// Called with the lock held.
Endpoints Directory::endpoints_now(const std::string& service, const Endpoints* previous) const {
  std::vector<Instance> instances = state_.instances(service);
  for (Instance& lost : state_.lost(service)) instances.push_back(std::move(lost));
  return Endpoints(std::move(instances), previous, state_.policy(service).value_or(BalancingPolicy()));
}

// Called with the lock held, so that sets are published in change order.
void Directory::publish(const DirectoryState::Change& change) {
  for (const std::string& name : change.services) {
    const auto at = live_.find(name);
    if (at == live_.end()) continue;
    Service& service = at->second;
    Endpoints next = endpoints_now(name, service.endpoints.get().get());
    service.addresses.set(next.addresses());
    service.endpoints.set(std::move(next));
  }
  if (!change.services.empty()) changes_.set(*changes_.get() + 1);
}

// Called with the lock held.
Directory::Service& Directory::service_named(const std::string& service) {
  const auto at = live_.find(service);
  if (at != live_.end()) {
    at->second.asked_at = steady_now();
    return at->second;
  }
  Endpoints now = endpoints_now(service, nullptr);
  Live<http::Endpoints> addresses(now.addresses());
  Service& added = live_.emplace(service, Service{Live<Endpoints>(std::move(now)), std::move(addresses)}).first->second;
  if (listed_.contains(namespace_prefix(options_.namespace_)) ||
      listed_.contains(service_prefix(service, options_.namespace_))) {
    added.listed->set();
  }
  added.asked_at = steady_now();
  update_requested();
  return added;
}

// Called with the lock held.
Directory::Service& Directory::kept_service(const std::string& service) {
  Service& found = service_named(service);
  found.is_kept = true;
  return found;
}

// Called with the lock held.
void Directory::update_requested() {
  const Live<std::set<std::string>>::Snapshot before = requested_.get();
  const std::size_t limit = max_requested(registry_.get());
  std::set<std::string> requested = *before;
  std::erase_if(requested, [this](const std::string& name) { return !live_.contains(name); });
  for (const auto& [name, service] : live_) {
    if (requested.contains(name) || !check_name("service", name)) continue;
    if (requested.size() == limit) {
      if (!service.listed->is_set()) is_full_.set();
      break;
    }
    requested.insert(name);
  }
  if (requested != *before) requested_.set(std::move(requested));
}

// Called with the lock held.
std::size_t Directory::forget_unused() {
  const auto now = steady_now();
  std::vector<std::pair<DirectoryState::TimePoint, std::string>> unknown;
  for (const auto& [name, service] : live_) {
    if (service.may_be_forgotten()) unknown.emplace_back(service.asked_at, name);
  }
  std::ranges::sort(unknown);
  const std::size_t kept = std::min(kMaxUnknownServices, max_requested(registry_.get()) / 2);
  std::size_t left = unknown.size();
  for (const auto& [asked_at, name] : unknown) {
    if (left <= kept && now - asked_at < kUnknownServiceTime) break;
    const Service& service = live_.at(name);
    // A call is waiting for the registry's answer, which may well list instances.
    if (!service.listed->is_set() && service.awaited_until > now) continue;
    listed_.erase(service_prefix(name, options_.namespace_));
    live_.erase(name);
    --left;
  }
  if (left < unknown.size()) update_requested();
  return left;
}

Task<> Directory::tidy_repeatedly() {
  for (bool was_full = false;;) {
    co_await skerry::internal::pause_between_rounds(kTidyInterval);
    {
      std::lock_guard lock(mutex_);
      forget_unused();
      update_requested();
    }
    const bool is_full = is_full_.is_set();
    is_full_.reset();
    if (std::exchange(was_full, is_full) || !is_full) continue;
    const bool is_setting = dynamic_cast<const ServiceLimit*>(registry_.get()) != nullptr;
    warn(
        fmt::format("ignored: this process asks for more than {} services, so the registry is not asked for the rest{}",
                    max_requested(registry_.get()), is_setting ? "; raise max_services in the registry's URL" : ""));
  }
}

void Directory::request(const std::string& service) {
  std::lock_guard lock(mutex_);
  if (live_.contains(service) || forget_unused() < max_requested(registry_.get())) service_named(service);
}

Task<Live<http::Endpoints>> Directory::look_up(std::string service) {
  std::optional<Service> found;
  {
    std::lock_guard lock(mutex_);
    if (live_.contains(service) || forget_unused() < max_requested(registry_.get())) {
      Service& known = service_named(service);
      if (!known.awaited_until) known.awaited_until = steady_now() + kFirstListingTimeout;
      found = known;
    }
  }
  if (!found) {
    is_full_.set();
    co_return Error::resource_exhausted("cannot look up {}: {} other services are waiting for the registry", service,
                                        max_requested(registry_.get()))
        .as_server_fault();
  }
  // After the timeout, the list stays empty until the registry answers.
  if (found->addresses.get()->empty())
    (void)co_await with_deadline(*found->awaited_until, found->listed->wait()).result();
  co_return Live<http::Endpoints>(found->addresses);
}

Live<Endpoints> Directory::endpoints(const std::string& service) {
  std::lock_guard lock(mutex_);
  return kept_service(service).endpoints;
}

Live<http::Endpoints> Directory::addresses(const std::string& service) {
  std::lock_guard lock(mutex_);
  return kept_service(service).addresses;
}

std::vector<std::string> Directory::services() const {
  std::lock_guard lock(mutex_);
  return state_.services();
}

std::vector<Instance> Directory::checked_instances() const {
  std::lock_guard lock(mutex_);
  return state_.checked();
}

}  // namespace skerry::discovery
