// SPDX-License-Identifier: Apache-2.0
//
// Keeps a copy of Eureka's registry current by its deltas, and reports the wanted services. Belongs to one worker.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/discovery/registries/checked_watch.h"
#include "skerry/discovery/registries/eureka_client.h"

namespace skerry::discovery {

class EurekaWatch {
 public:
  EurekaWatch(EurekaClient& client, RegistryWatch watcher);

  /// Like Registry::watch().
  Task<> run();

 private:
  Task<> refresh_repeatedly();
  Task<> refresh();
  /// Returns whether the copy is now current.
  Task<bool> apply_delta();
  Task<> follow_requests();
  Task<> renew_persistent_entries();
  Task<std::string> renew_unless_renewed(std::string path, std::string renewed_at);
  void add_neighbours(std::map<std::string, std::vector<Instance>>& services);
  void report();

  EurekaClient& client_;
  const RegistryWatch watcher_;
  CheckedWatch checked_;
  /// By path.
  std::map<std::string, EurekaEntry> entries_;
  /// The keys of the instances that get no more calls if the last refresh has removed them.
  std::set<std::string> withdrawn_;
  /// The services that are reported only because they share an address with a wanted one.
  std::set<std::string> neighbours_;
  /// The one that the copy came from.
  std::optional<std::size_t> server_;
  std::chrono::steady_clock::time_point listed_at_, refreshed_at_;
};

}  // namespace skerry::discovery
