// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/eureka_watch.h"

#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/discovery/registries/retry_pause.h"

namespace skerry::discovery {
namespace {

// Eureka keeps a change in its deltas for three minutes, and caches them for half a minute.
constexpr std::chrono::minutes kMaxDeltaGap{2};
// The checksum only counts, so it misses an instance that has replaced another.
constexpr std::chrono::minutes kFullListingInterval{5};

std::string metadata_value(const Instance& instance, const std::string& key) {
  return instance.metadata.contains(key) ? instance.metadata.at(key) : std::string();
}

// The listing of a large registry has many megabytes, and would hold up the worker's requests.
Task<EurekaListing> parse_aside(std::string json) {
  constexpr std::size_t kMaxInlineBytes = 64 << 10;
  if (json.size() <= kMaxInlineBytes) co_return co_await parse_eureka_listing(json);
  auto parse = [text = std::move(json)] { return parse_eureka_listing(text); };
  co_return co_await blocking(std::move(parse));
}

}  // namespace

EurekaWatch::EurekaWatch(EurekaClient& client, RegistryWatch watcher)
    : client_(client), watcher_(std::move(watcher)), checked_(watcher_, client.settings().default_check) {}

Task<> EurekaWatch::run() {
  return race(checked_.run(), refresh_repeatedly(), follow_requests(), renew_persistent_entries());
}

Task<bool> EurekaWatch::apply_delta() {
  EurekaReply reply = co_await client_.call("GET", "/apps/delta");
  withdrawn_.clear();
  if (!reply.found) co_return false;
  EurekaListing delta = co_await parse_aside(std::move(reply.body));
  for (EurekaEntry& entry : delta.entries) {
    const std::string path = entry.path;
    if (!entry.is_deleted) {
      entries_[path] = std::move(entry);
      continue;
    }
    entries_.erase(path);
    // Skerry's and Spring's instances report DOWN before they leave.
    if (entry.status != "UP" || entry.instance.status.persistent) withdrawn_.insert(instance_key(entry.instance));
  }
  co_return (reply.server == server_) && delta.checksum == eureka_checksum(entries_);
}

Task<> EurekaWatch::refresh() {
  bool is_current = false;
  if (server_) is_current = co_await apply_delta();
  if (!is_current || steady_now() > std::min(refreshed_at_ + kMaxDeltaGap, listed_at_ + kFullListingInterval)) {
    EurekaReply reply = co_await client_.call("GET", "/apps");
    EurekaListing all = co_await parse_aside(std::move(reply.body));
    for (const auto& [path, entry] : entries_) {
      if (entry.instance.status.drained) withdrawn_.insert(instance_key(entry.instance));
    }
    entries_.clear();
    for (EurekaEntry& entry : all.entries) {
      EurekaEntry& kept = entries_[entry.path];
      kept = std::move(entry);
    }
    server_ = reply.server;
    listed_at_ = steady_now();
  }
  refreshed_at_ = steady_now();
  report();
  checked_.set_listed();
}

Task<> EurekaWatch::refresh_repeatedly() {
  const std::chrono::milliseconds interval = client_.settings().refresh_interval;
  for (Backoff backoff({.first = interval / 5, .max = 3 * interval});;) {
    const Result<> refreshed = co_await refresh().result();
    watcher_.on_connection(refreshed);
    if (refreshed) {
      backoff.reset();
      co_await sleep(interval);
      continue;
    }
    if (!client_.was_accepted() && refreshed.error().code() != Code::kUnavailable) co_await refreshed.error();
    // The server may come back with other data.
    listed_at_ = steady_now() - kFullListingInterval;
    co_await sleep(pause_after(refreshed.error(), backoff));
  }
}

Task<> EurekaWatch::follow_requests() {
  for (Live<std::set<std::string>>::Watcher requests = watcher_.requested.watch();;) {
    (void)co_await requests.changed();
    if (server_ && watcher_.only_requested) report();
  }
}

// A dead instance stays listed for minutes, and passes its check once another has its address. The directory asks who
// is there if it knows of both.
void EurekaWatch::add_neighbours(std::map<std::string, std::vector<Instance>>& services) {
  std::set<std::string_view> addresses;
  for (const auto& [name, instances] : services) {
    if (neighbours_.contains(name)) checked_.repeat(name);
    for (const Instance& instance : instances) addresses.insert(instance.address);
  }
  neighbours_.clear();
  std::map<std::string, std::vector<Instance>> found;
  for (const auto& [path, entry] : entries_) {
    if (services.contains(entry.instance.service) || !addresses.contains(entry.instance.address)) continue;
    neighbours_.insert(entry.instance.service);
    found[entry.instance.service].push_back(entry.instance);
  }
  services.merge(found);
}

void EurekaWatch::report() {
  const Live<std::set<std::string>>::Snapshot requested = watcher_.requested.get();
  TextMap settings;
  std::map<std::string, std::vector<Instance>> services;
  for (const std::string& name : *requested) services.try_emplace(name);
  for (const auto& [path, entry] : entries_) {
    const Instance& instance = entry.instance;
    if (instance.service == kEurekaSettingsService) {
      settings[metadata_value(instance, "key")] = metadata_value(instance, "value");
    } else if (!watcher_.only_requested || requested->contains(instance.service)) {
      services[instance.service].push_back(instance);
    }
  }
  add_neighbours(services);
  for (const auto& [name, instances] : services) {
    for (const Instance& instance : instances) {
      if (instance.status.drained)
        settings.emplace(setting_key(Setting::kDrain, name_of(instance)), "OUT_OF_SERVICE in Eureka");
    }
    if (!instances.empty()) continue;
    // Spring's callers ignore the case of a name.
    const auto alike = entries_.lower_bound(eureka_path(name) + "/");
    if (alike != entries_.end() && equals_ignoring_case(alike->second.instance.service, name)) {
      checked_.warn(fmt::format("ignored: the name {}; call that service {}", name, alike->second.instance.service));
    }
  }
  const auto has_expired = [this](const std::string& key) { return !withdrawn_.contains(key); };
  checked_.set_settings(std::move(settings));
  for (const std::string& name : checked_.services()) {
    if (services.contains(name)) continue;
    if (!watcher_.only_requested) checked_.set_instances(name, {}, false, has_expired);
    checked_.forget(name);
  }
  for (auto& [name, instances] : services) checked_.set_instances(name, std::move(instances), false, has_expired);
}

// Returns the time of the last renewal.
Task<std::string> EurekaWatch::renew_unless_renewed(std::string path, std::string renewed_at) {
  std::optional<EurekaEntry> entry = co_await client_.read(path);
  if (entry && entry->renewed_at == renewed_at) {
    (void)co_await client_.call("PUT", path);
    entry = co_await client_.read(path);
  }
  co_return entry ? entry->renewed_at : std::string();
}

// Eureka expects renewals of every entry, and stops evicting dead instances if too many are missing.
Task<> EurekaWatch::renew_persistent_entries() {
  for (TextMap renewals;;) {
    co_await skerry::internal::pause_between_rounds(client_.settings().renew_interval);
    const std::set<std::string> followed = checked_.services();
    TextMap former = std::exchange(renewals, {});
    for (const auto& [path, entry] : entries_) {
      if (!entry.instance.status.persistent) continue;
      const std::optional<SettingKey> key = parse_setting_key(metadata_value(entry.instance, "key"));
      if (watcher_.only_requested && !followed.contains(key ? key->service : entry.instance.service)) continue;
      renewals[path] = take_text(former, path, entry.renewed_at);
    }
    for (auto& renewal : renewals) {
      const Result<std::string> renewed = co_await renew_unless_renewed(renewal.first, renewal.second).result();
      if (renewed) {
        renewal.second = *renewed;
      } else if (renewed.error().code() != Code::kUnavailable) {
        checked_.warn("cannot renew persistent instances and settings: " + renewed.error().message());
      }
    }
  }
}

}  // namespace skerry::discovery
