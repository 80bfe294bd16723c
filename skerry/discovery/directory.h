// SPDX-License-Identifier: Apache-2.0
//
// Directory tracks the live instances of all services in a namespace. It lists them once and then watches the registry.
// During a registry outage it keeps the last known instances, and it keeps them for a grace period even if the registry
// comes back without its data. With a cache file, it also starts during an outage.
//
//   discovery::Directory directory(client);
//   scope.go([&]() -> Task<> { co_await directory.run(); });
//   co_await directory.ready();
//   Live<discovery::Endpoints> orders = directory.endpoints("order");
//
// To call the instances, see resolver.h.
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/discovery/endpoints.h"
#include "skerry/discovery/internal/directory_state.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/client.h"

namespace skerry {
class Scope;
}

namespace skerry::discovery {

/// The value of DirectoryOptions::keep_lost in services and in the gateway.
inline constexpr std::chrono::minutes kKeepLost{15};

struct DirectoryOptions {
  std::string namespace_ = std::string(kDefaultNamespace);
  /// How long to keep instances that are missing after the registry lost its data. Should exceed their lease TTL.
  std::chrono::milliseconds grace_after_loss{15'000};
  /// Optional. Called with success on every connection to the registry, and with the error on every failure.
  std::function<void(const Result<>&)> on_connection = {};
  /// Optional. Called with a log message that says which entry was ignored and why.
  std::function<void(const std::string&)> on_warning = {};
  /// Protects against an empty or mostly lost list. While more than half of a service's instances have expired without
  /// deregistering, those that still accept connections receive calls for up to this long, unless another service has
  /// taken their address. Zero disables that.
  std::chrono::milliseconds keep_lost{0};
  /// Keeps the last known list in this file, and starts from it if the registry does not answer. May be empty.
  std::filesystem::path cache_file = {};
  /// Identifies the registry, as its URL does. A cache file from another registry is not used.
  std::string cache_source = {};
  /// See RegistryWatch::only_requested. A service is requested by the first call that names it.
  bool only_requested = false;
};

/// All methods except run() are thread-safe.
class Directory {
 public:
  explicit Directory(std::shared_ptr<Registry> registry, DirectoryOptions options = {});
  explicit Directory(std::shared_ptr<etcd::Client> client, DirectoryOptions options = {});
  /// A directory that stays empty.
  explicit Directory(std::nullptr_t, DirectoryOptions options = {});
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  /// Watches the registry until cancelled or rejected with a permanent error such as PERMISSION_DENIED. Keeps retrying
  /// while the registry is unreachable. Only one task may call it at a time.
  Task<> run();

  /// Waits until the first listing has arrived from the registry or the cache file, or the caller is cancelled.
  Task<> ready();
  bool is_ready() const { return ready_.is_set(); }
  /// Like ready(), but also for a service that the registry lists only on request.
  Task<> listed(std::string service);

  /// Returns a live view of a service's instances, which is empty if there are none or the registry has not been
  /// reached yet. Changes to other services do not wake its watchers.
  Live<Endpoints> endpoints(const std::string& service);
  /// Returns the addresses that accept calls to the service, in the form that http::Client uses.
  Live<http::Endpoints> addresses(const std::string& service);
  /// Returns the names of the services that have at least one instance.
  std::vector<std::string> services() const;
  /// Returns the instances of all services that have a health check.
  std::vector<Instance> checked_instances() const;
  /// Counts the changes of any service.
  const Live<std::uint64_t>& changes() const { return changes_; }

  /// Null for a directory that stays empty.
  const std::shared_ptr<Registry>& registry() const { return registry_; }
  const DirectoryOptions& options() const { return options_; }

 private:
  friend class ServiceResolver;
  struct Service {
    Live<Endpoints> endpoints;
    Live<http::Endpoints> addresses;
    std::shared_ptr<Event> listed = std::make_shared<Event>();
    /// Whether its Live values have been handed to someone who expects them to stay up to date.
    bool is_kept = false;
    DirectoryState::TimePoint asked_at = {};
    /// Until when look_up() waits for the first listing.
    std::optional<DirectoryState::TimePoint> awaited_until = {};

    bool may_be_forgotten() const { return !is_kept && endpoints.get()->empty() && addresses.get()->empty(); }
  };
  /// These two do not keep the service: the directory may forget it while it has no instances.
  void request(const std::string& service);
  Task<Live<http::Endpoints>> look_up(std::string service);
  Service& service_named(const std::string& service);
  Service& kept_service(const std::string& service);
  /// Returns the number of services without instances that are left.
  std::size_t forget_unused();
  void update_requested();
  Task<> tidy_repeatedly();
  Endpoints endpoints_now(const std::string& service, const Endpoints* previous) const;

  void apply(Scope& scope, const RegistryUpdate& update);
  void note_listed(const std::string& prefix);
  void publish(const DirectoryState::Change& change);
  void warn(const std::string& warning) const;
  Task<> expire_at(DirectoryState::TimePoint when);
  Task<> probe_doubtful();
  Task<> start_from_cache(Scope& scope);
  Task<> keep_cache();

  const std::shared_ptr<Registry> registry_;
  const DirectoryOptions options_;
  Event ready_;
  /// Set once the registry itself has been listed.
  Event current_;
  Event has_doubts_;
  /// Set when a service could not be requested.
  Event is_full_;
  const Live<std::uint64_t> changes_{0};
  const Live<std::set<std::string>> requested_{std::set<std::string>()};
  mutable std::mutex mutex_;
  DirectoryState state_;
  std::map<std::string, Service> live_;
  /// The key prefixes that have been listed.
  std::set<std::string> listed_;
};

}  // namespace skerry::discovery
