// SPDX-License-Identifier: Apache-2.0
//
// Directory tracks the live instances of all services in a namespace. It lists them once and then watches the registry;
// it never polls. During a registry outage it keeps the last known instances, and it keeps them for a grace period even
// if the registry comes back without its data.
//
//   discovery::Directory directory(client);
//   scope.go([&]() -> Task<> { co_await directory.run(); });
//   co_await directory.ready();
//   Live<discovery::Endpoints> orders = directory.endpoints("order");
//
// To call the instances, see resolver.h.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/discovery/endpoints.h"
#include "skerry/discovery/internal/directory_state.h"
#include "skerry/etcd/client.h"

namespace skerry {
class Scope;
}

namespace skerry::discovery {

struct DirectoryOptions {
  std::string namespace_ = std::string(kDefaultNamespace);
  /// How long to keep instances that are missing after the registry lost its data. Should exceed their lease TTL.
  std::chrono::milliseconds grace_after_loss{15'000};
  /// Optional. Called with success on every connection to the registry, and with the error on every failure.
  std::function<void(const Result<>&)> on_connection = {};
  /// Optional. Called with a log message that says which entry was ignored and why.
  std::function<void(const std::string&)> on_warning = {};
};

/// All methods except run() are thread-safe.
class Directory {
 public:
  explicit Directory(std::shared_ptr<etcd::Client> client, DirectoryOptions options = {});
  Directory(const Directory&) = delete;
  Directory& operator=(const Directory&) = delete;

  /// Watches the registry until cancelled or rejected with a permanent error such as PERMISSION_DENIED. Keeps retrying
  /// while the registry is unreachable. Only one task may call it at a time.
  Task<> run();

  /// Waits until the first listing of the registry has arrived or the caller is cancelled.
  Task<> ready();
  bool is_ready() const { return ready_.is_set(); }

  /// Returns a live view of a service's instances, which is empty if there are none or the registry has not been
  /// reached yet. Changes to other services do not wake its watchers.
  Live<Endpoints> endpoints(const std::string& service);
  /// Returns the addresses that accept calls to the service, in the form that http::Client uses.
  Live<http::Endpoints> addresses(const std::string& service);
  /// Returns the names of the services that have at least one instance.
  std::vector<std::string> services() const;

 private:
  struct Service {
    Live<Endpoints> endpoints;
    Live<http::Endpoints> addresses;
  };
  Service& service_named(const std::string& service);

  Task<> apply(Scope& scope, etcd::MirrorUpdate update);
  void publish(const DirectoryState::Change& change);
  Task<> expire_at(DirectoryState::TimePoint when);

  const std::shared_ptr<etcd::Client> client_;
  const DirectoryOptions options_;
  Event ready_;
  mutable std::mutex mutex_;
  DirectoryState state_;
  std::map<std::string, Service> live_;
};

}  // namespace skerry::discovery
