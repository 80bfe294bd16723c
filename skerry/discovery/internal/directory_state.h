// SPDX-License-Identifier: Apache-2.0
//
// DirectoryState derives the instances and their status from a registry's updates, without I/O or a clock. If the
// registry comes back without its data, the missing instances are kept for a grace period, during which the live ones
// register again. An instance whose entry has expired can be remembered as lost, until someone finds it dead
// or another service registers its address.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/discovery/balancing_policy.h"
#include "skerry/discovery/instance.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/mirror.h"

namespace skerry::discovery {

/// Maximum instances per directory; any excess is ignored with a warning.
inline constexpr std::size_t kMaxInstances = 100'000;
/// The same for drains, weights, health verdicts and policies together.
inline constexpr std::size_t kMaxSettings = 4 * kMaxInstances;

class DirectoryState {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit DirectoryState(std::chrono::milliseconds grace, std::chrono::milliseconds keep_lost = {})
      : grace_(grace), keep_lost_(keep_lost) {}

  struct Change {
    /// Names of the services whose instances or policy changed.
    std::set<std::string> services;
    /// For the log: what was ignored and why.
    std::vector<std::string> warnings;
    /// When to call `expire` next.
    std::optional<TimePoint> expire_at;
  };
  Change apply(const RegistryUpdate& update, TimePoint now);
  Change apply(const etcd::MirrorUpdate& update, TimePoint now) { return apply({.entries = update}, now); }
  /// Removes instances whose grace period has expired.
  Change expire(TimePoint now);
  /// Forgets the lost instances with these keys, and those that have been lost for too long.
  Change forget_lost(const std::vector<std::string>& keys, TimePoint now);
  /// Forgets those of the instances that are still registered unchanged, because another service has their address.
  Change forget_replaced(const std::vector<Instance>& instances);

  /// Whether take_doubtful() has something to return.
  bool has_doubts() const { return !lost_.empty() || !doubted_.empty(); }
  /// The instances that someone should probe: the lost ones, and once each ephemeral one that shares its address with
  /// another service.
  std::vector<Instance> take_doubtful();
  /// Adds every ephemeral instance to those.
  void doubt_all();

  /// The registered instances of a service, in the order of their ids.
  std::vector<Instance> instances(const std::string& service) const;
  /// The lost instances of a service, or of all services.
  std::vector<Instance> lost(const std::optional<std::string>& service = std::nullopt) const;
  bool has_lost() const { return !lost_.empty(); }
  std::optional<BalancingPolicy> policy(const std::string& service) const;
  /// The services that have an instance.
  std::vector<std::string> services() const;
  /// The registered instances that have a health check.
  std::vector<Instance> checked() const;
  /// A listing from which apply() restores the instances, lost ones included, and the settings.
  std::vector<etcd::KeyValue> entries() const;

 private:
  struct Entry {
    Instance instance;
    std::optional<TimePoint> stale_until = std::nullopt;
  };
  void replace(const RegistryUpdate& update, const std::string& prefix, TimePoint now, Change& change);
  void put(const etcd::KeyValue& entry, Change& change);
  void put_setting(const etcd::KeyValue& entry, Change& change);
  /// `update` is null for an entry that is certainly gone.
  void erase(const std::string& key, const RegistryUpdate* update, TimePoint now, Change& change);
  /// The registered instances of other services at the address of this one, except those of the same process.
  std::vector<const Instance*> rivals_of(const Instance& instance) const;
  void claim_address(const Instance& instance, Change& change);
  void release_address(const std::string& key, const std::string& address);
  Instance with_settings(Instance instance) const;

  const std::chrono::milliseconds grace_;
  const std::chrono::milliseconds keep_lost_;
  std::map<std::string, Entry> entries_;
  std::map<std::string, Entry> lost_;
  std::map<std::string, std::set<std::string>> keys_of_;
  /// The keys of the registered instances, by address.
  std::map<std::string, std::set<std::string>> keys_at_;
  std::set<std::string> doubted_;
  /// Valid values by key.
  std::map<std::string, std::string> settings_;
  /// By service.
  std::map<std::string, BalancingPolicy> policies_;
};

}  // namespace skerry::discovery
