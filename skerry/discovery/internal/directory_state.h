// SPDX-License-Identifier: Apache-2.0
//
// DirectoryState derives the set of instances from a mirror's updates, without I/O or a clock. If the registry comes
// back without its data, the missing instances are kept for a grace period, during which the live ones register again.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/discovery/instance.h"
#include "skerry/etcd/mirror.h"

namespace skerry::discovery {

/// Maximum instances per directory; any excess is ignored with a warning.
inline constexpr std::size_t kMaxInstances = 100'000;

class DirectoryState {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit DirectoryState(std::chrono::milliseconds grace) : grace_(grace) {}

  struct Change {
    /// Names of the services whose instances changed.
    std::set<std::string> services;
    /// For the log: what was ignored and why.
    std::vector<std::string> warnings;
    /// When to call `expire` next.
    std::optional<TimePoint> expire_at;
  };
  Change apply(const etcd::MirrorUpdate& update, TimePoint now);
  /// Removes instances whose grace period has expired.
  Change expire(TimePoint now);

  /// The instances of a service, in the order of their ids.
  std::vector<Instance> instances(const std::string& service) const;
  /// The services that have an instance.
  std::vector<std::string> services() const;

 private:
  struct Entry {
    Instance instance;
    std::optional<TimePoint> stale_until = std::nullopt;
  };
  void put(const std::string& key, const std::string& value, Change& change);
  void erase(const std::string& key, Change& change);

  const std::chrono::milliseconds grace_;
  std::map<std::string, Entry> entries_;
  std::map<std::string, std::set<std::string>> keys_of_;
};

}  // namespace skerry::discovery
