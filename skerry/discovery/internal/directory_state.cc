// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/directory_state.h"

#include <algorithm>
#include <utility>

#include "skerry/discovery/internal/settings.h"

namespace skerry::discovery {
namespace {

bool are_rivals(const Instance& a, const Instance& b) {
  const bool is_one_process = !a.started_at.empty() && a.started_at == b.started_at;
  return a.address == b.address && a.service != b.service && !is_one_process;
}

// A restart on a fixed port answers the probes of the instance that it follows, which would then count as alive.
bool replaces(const Instance& registered, const Instance& expired) {
  return are_rivals(registered, expired) ||
         (registered.address == expired.address && registered.started_at != expired.started_at);
}

}  // namespace

void DirectoryState::put(const etcd::KeyValue& entry, Change& change) {
  const std::string& key = entry.key;
  if (key.starts_with(kSettingsRoot)) return put_setting(entry, change);
  Result<Instance> parsed = parse_instance(key, entry.value);
  if (!parsed) {
    // An unparsable value must not remove an existing instance.
    change.warnings.push_back(fmt::format("ignored: {}", parsed.error().message()));
    return;
  }
  parsed->status.persistent = entry.lease == 0;
  const auto at = entries_.find(key);
  if (at == entries_.end() && entries_.size() >= kMaxInstances) {
    change.warnings.push_back(fmt::format("ignored: {}: there are more than {} instances", key, kMaxInstances));
    return;
  }
  if (at != entries_.end() && at->second.instance == *parsed) {
    at->second.stale_until.reset();
    return;
  }
  lost_.erase(key);
  change.services.insert(parsed->service);
  keys_of_[parsed->service].insert(key);
  if (at != entries_.end()) release_address(key, at->second.instance.address);
  claim_address(*parsed, change);
  keys_at_[parsed->address].insert(key);
  entries_.insert_or_assign(key, Entry{.instance = *std::move(parsed)});
}

std::vector<const Instance*> DirectoryState::rivals_of(const Instance& instance) const {
  std::vector<const Instance*> rivals;
  const auto keys = keys_at_.find(instance.address);
  if (keys == keys_at_.end()) return rivals;
  for (const std::string& key : keys->second) {
    const Instance& other = entries_.at(key).instance;
    if (are_rivals(instance, other)) rivals.push_back(&other);
  }
  return rivals;
}

// Two registered services may well share the address of a proxy, so only a probe decides between them.
void DirectoryState::claim_address(const Instance& instance, Change& change) {
  std::erase_if(lost_, [&](const auto& entry) {
    const bool is_replaced = replaces(instance, entry.second.instance);
    if (is_replaced) change.services.insert(entry.second.instance.service);
    return is_replaced;
  });
  for (const Instance* rival : rivals_of(instance)) {
    for (const Instance* one : {rival, &instance}) {
      if (!one->status.persistent) doubted_.insert(instance_key(*one));
    }
  }
}

void DirectoryState::release_address(const std::string& key, const std::string& address) {
  const auto keys = keys_at_.find(address);
  keys->second.erase(key);
  if (keys->second.empty()) keys_at_.erase(keys);
  doubted_.erase(key);
}

void DirectoryState::put_setting(const etcd::KeyValue& entry, Change& change) {
  const std::optional<SettingKey> key = parse_setting_key(entry.key);
  const auto at = settings_.find(entry.key);
  if (!key || (at != settings_.end() && at->second == entry.value)) return;
  const auto is_valid = [&](const auto& parsed) {
    if (!parsed) change.warnings.push_back(fmt::format("ignored: {}: {}", entry.key, parsed.error().message()));
    return parsed.has_value();
  };
  if (entry.value.size() > kMaxInstanceBytes || (at == settings_.end() && settings_.size() >= kMaxSettings)) {
    change.warnings.push_back(
        fmt::format("ignored: {}: the value has more than {} bytes, or there are over {} settings", entry.key,
                    kMaxInstanceBytes, kMaxSettings));
    return;
  }
  if (key->setting == Setting::kWeight && !is_valid(parse_weight(entry.value))) return;
  if (key->setting == Setting::kHealth && !is_valid(parse_json<HealthVerdict>(entry.value))) return;
  if (key->setting == Setting::kBalancing) {
    Result<BalancingPolicy> parsed = parse_json<BalancingPolicy>(entry.value);
    if (!is_valid(parsed)) return;
    policies_[key->service] = *std::move(parsed);
  }
  settings_[entry.key] = key->setting == Setting::kDrain ? as_reason(entry.value) : entry.value;
  change.services.insert(key->service);
}

void DirectoryState::erase(const std::string& key, const RegistryUpdate* update, TimePoint now, Change& change) {
  if (settings_.erase(key) > 0) {
    const SettingKey setting = *parse_setting_key(key);
    if (setting.setting == Setting::kBalancing) policies_.erase(setting.service);
    change.services.insert(setting.service);
    return;
  }
  const auto at = entries_.find(key);
  if (at == entries_.end()) return;
  Instance& instance = at->second.instance;
  change.services.insert(instance.service);
  const auto keys = keys_of_.find(instance.service);
  keys->second.erase(key);
  if (keys->second.empty()) keys_of_.erase(keys);
  release_address(key, instance.address);
  const bool expired =
      update != nullptr && (update->has_expired ? update->has_expired(key) : !instance.status.persistent);
  const auto others = keys_at_.find(instance.address);
  const bool is_replaced = others != keys_at_.end() && std::ranges::any_of(others->second, [&](const auto& other) {
                             return replaces(entries_.at(other).instance, instance);
                           });
  if (expired && instance.weight > 0 && keep_lost_.count() > 0 && lost_.size() < kMaxInstances && !is_replaced) {
    instance.status.lost = true;
    lost_.insert_or_assign(key, Entry{.instance = std::move(instance), .stale_until = now + keep_lost_});
  }
  entries_.erase(at);
}

// Removes the keys with the prefix that the listing lacks.
void DirectoryState::replace(const RegistryUpdate& update, const std::string& prefix, TimePoint now, Change& change) {
  std::set<std::string_view> listed;
  for (const etcd::KeyValue& found : update.entries.key_values) listed.insert(found.key);
  std::vector<std::string> missing;
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at) {
    if (listed.contains(at->first)) continue;
    if (!update.entries.after_loss) {
      missing.push_back(at->first);
    } else if (!at->second.stale_until) {
      change.expire_at = at->second.stale_until = now + grace_;
    }
  }
  for (auto at = settings_.lower_bound(prefix); at != settings_.end() && at->first.starts_with(prefix); ++at) {
    if (!listed.contains(at->first)) missing.push_back(at->first);
  }
  for (const std::string& key : missing) erase(key, &update, now, change);
}

DirectoryState::Change DirectoryState::apply(const RegistryUpdate& update, TimePoint now) {
  Change change;
  if (update.entries.kind == etcd::MirrorUpdate::Kind::kAll) {
    for (const std::string& prefix : update.prefixes) replace(update, prefix, now, change);
    for (const etcd::KeyValue& found : update.entries.key_values) put(found, change);
    return change;
  }
  for (const etcd::Event& event : update.entries.events) {
    if (event.type == etcd::Event::Type::kDelete) {
      erase(event.key_value.key, &update, now, change);
    } else {
      put(event.key_value, change);
    }
  }
  return change;
}

DirectoryState::Change DirectoryState::expire(TimePoint now) {
  Change change;
  std::vector<std::string> over;
  for (const auto& [key, entry] : entries_) {
    if (!entry.stale_until) continue;
    if (*entry.stale_until <= now) {
      over.push_back(key);
    } else {
      change.expire_at = std::min(change.expire_at.value_or(*entry.stale_until), *entry.stale_until);
    }
  }
  for (const std::string& key : over) erase(key, nullptr, now, change);
  return change;
}

DirectoryState::Change DirectoryState::forget_lost(const std::vector<std::string>& keys, TimePoint now) {
  for (const std::string& key : keys) {
    if (const auto at = lost_.find(key); at != lost_.end()) at->second.stale_until = now;
  }
  Change change;
  std::erase_if(lost_, [&](const auto& entry) {
    const bool over = *entry.second.stale_until <= now;
    if (over) change.services.insert(entry.second.instance.service);
    return over;
  });
  return change;
}

DirectoryState::Change DirectoryState::forget_replaced(const std::vector<Instance>& instances) {
  Change change;
  for (const Instance& instance : instances) {
    const std::string key = instance_key(instance);
    const auto at = entries_.find(key);
    if (at == entries_.end() || at->second.instance != instance) continue;
    change.warnings.push_back(fmt::format("ignored: {}: another service answers at {}", key, instance.address));
    erase(key, nullptr, {}, change);
  }
  return change;
}

std::vector<Instance> DirectoryState::take_doubtful() {
  std::vector<Instance> found = lost();
  for (const std::string& key : std::exchange(doubted_, {})) found.push_back(entries_.at(key).instance);
  return found;
}

void DirectoryState::doubt_all() {
  for (const auto& [key, entry] : entries_) {
    if (!entry.instance.status.persistent) doubted_.insert(key);
  }
}

Instance DirectoryState::with_settings(Instance instance) const {
  if (settings_.empty()) return instance;
  const InstanceName name = name_of(instance);
  if (const auto at = settings_.find(setting_key(Setting::kDrain, name)); at != settings_.end()) {
    instance.status.drained = true;
    instance.status.drain_reason = at->second;
  }
  // An instance that has set its own weight to zero is stopping.
  if (const auto at = settings_.find(setting_key(Setting::kWeight, name));
      at != settings_.end() && instance.weight > 0) {
    instance.weight = *parse_weight(at->second);
  }
  if (const auto at = settings_.find(setting_key(Setting::kHealth, name)); at != settings_.end()) {
    const HealthVerdict verdict = *parse_json<HealthVerdict>(at->second);
    if (verdict.started_at.empty() || verdict.started_at == instance.started_at) {
      instance.status.healthy = verdict.healthy;
      instance.status.health_reason = as_reason(verdict.reason);
    }
  }
  return instance;
}

std::vector<Instance> DirectoryState::instances(const std::string& service) const {
  std::vector<Instance> found;
  const auto keys = keys_of_.find(service);
  if (keys == keys_of_.end()) return found;
  for (const std::string& key : keys->second) found.push_back(with_settings(entries_.at(key).instance));
  return found;
}

std::vector<Instance> DirectoryState::lost(const std::optional<std::string>& service) const {
  std::vector<Instance> found;
  for (const auto& [key, entry] : lost_) {
    if (!service || entry.instance.service == *service) found.push_back(with_settings(entry.instance));
  }
  return found;
}

std::optional<BalancingPolicy> DirectoryState::policy(const std::string& service) const {
  const auto at = policies_.find(service);
  return at == policies_.end() ? std::nullopt : std::optional(at->second);
}

std::vector<std::string> DirectoryState::services() const {
  std::vector<std::string> names;
  for (const auto& [service, keys] : keys_of_) names.push_back(service);
  return names;
}

std::vector<Instance> DirectoryState::checked() const {
  std::vector<Instance> found;
  for (const auto& [key, entry] : entries_) {
    if (entry.instance.check) found.push_back(with_settings(entry.instance));
  }
  return found;
}

std::vector<etcd::KeyValue> DirectoryState::entries() const {
  std::vector<etcd::KeyValue> all;
  for (const auto* instances : {&entries_, &lost_}) {
    for (const auto& [key, entry] : *instances) {
      all.push_back({.key = key, .value = to_json(entry.instance), .lease = entry.instance.status.persistent ? 0 : 1});
    }
  }
  for (const auto& [key, value] : settings_) all.push_back({.key = key, .value = value});
  return all;
}

}  // namespace skerry::discovery
