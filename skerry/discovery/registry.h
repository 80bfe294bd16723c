// SPDX-License-Identifier: Apache-2.0
//
// Registry is the interface to the place where instances are listed: etcd, Consul, Nacos, Eureka, Kubernetes, DNS or a
// file. A URL chooses the implementation (docs/operate/discovery.md). Directory follows a registry; the other methods
// are for the process that registers itself and for operators' tools.
//
//   std::shared_ptr<discovery::Registry> registry = co_await discovery::open_registry("consul://127.0.0.1:8500");
//   co_await registry->add({.id = "legacy-1", .service = "legacy", .address = "10.0.0.7:80"});
//   co_await registry->drain({"public", "legacy", "legacy-1"}, "kernel upgrade");
//   discovery::RegistryListing listing = co_await registry->list();
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/discovery/balancing_policy.h"
#include "skerry/discovery/instance.h"
#include "skerry/discovery/registrar.h"
#include "skerry/etcd/mirror.h"
#include "skerry/net/tls.h"

namespace skerry::discovery {

/// A change of a registry's contents. Every registry reports them as the keys and values that etcd would hold. An entry
/// has a nonzero lease if it is ephemeral.
struct RegistryUpdate {
  etcd::MirrorUpdate entries = {};
  /// For a listing (kAll): it replaces only the keys that start with one of these.
  std::vector<std::string> prefixes = {""};
  /// Whether the watch has now reported everything that existed when it began.
  bool is_complete = true;
  /// Whether the entry with this key is gone without having been deregistered. If null, that is assumed of every
  /// ephemeral entry that did not set its weight to zero first.
  std::function<bool(const std::string& key)> has_expired = {};
};

/// The callbacks run on the worker of the watch.
struct RegistryWatch {
  std::string namespace_ = std::string(kDefaultNamespace);
  /// The services that the watcher needs. DNS, which cannot list services, reports only these.
  Live<std::set<std::string>> requested{std::set<std::string>()};
  /// Lets a registry that needs a connection for each service (Consul) leave out the others.
  bool only_requested = false;
  std::function<void(const RegistryUpdate&)> on_update = [](const RegistryUpdate&) {};
  /// Called with success after each contact with the registry, and with the error after each failure.
  std::function<void(const Result<>&)> on_connection = [](const Result<>&) {};
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};
};

struct RegistryListing {
  /// By service and id, with their status and with the weights that operators have set.
  std::vector<Instance> instances;
  /// By service, for those that have one.
  std::map<std::string, BalancingPolicy> policies;
  /// Which entries were ignored, and why.
  std::vector<std::string> warnings;
};

/// Thread-safe. Must outlive its tasks. Calls fail with UNAVAILABLE or DEADLINE_EXCEEDED during an outage, with
/// INVALID_ARGUMENT for invalid names, and with FAILED_PRECONDITION if the registry cannot store what they change.
class Registry {
 public:
  virtual ~Registry() = default;

  /// Reports the contents and then every change, until cancelled or refused for good, as with PERMISSION_DENIED. Keeps
  /// retrying during an outage.
  virtual Task<> watch(RegistryWatch watcher) = 0;
  /// Returns the current contents, or only those of `service` if it is not empty.
  Task<RegistryListing> list(std::string service = {}, std::string namespace_name = std::string(kDefaultNamespace));

  /// Keeps an ephemeral instance registered until cancelled, like Registrar::run(). A read-only registry reports
  /// success, since something else lists the instance there.
  virtual Task<> keep_registered(Live<Instance> instance, RegistrarOptions options) = 0;
  /// Registers or replaces a persistent instance.
  virtual Task<> add(Instance instance) = 0;
  /// Deregisters an instance and forgets its drain and weight. Fails with NOT_FOUND if there is no such instance.
  /// In Nacos, an ephemeral instance stays for as long as its process is connected.
  Task<> remove(InstanceName name);
  /// Reports to the instance's TTL check that the instance is healthy, or, with a `problem`, that it is not.
  virtual Task<> heartbeat(InstanceName name, std::string problem) = 0;

  /// Stops new calls to the instance with this id until undrain(), even if the instance registers again.
  Task<> drain(InstanceName name, std::string reason);
  Task<> undrain(InstanceName name);
  /// Overrides the instance's own weight in the same way; nullopt restores it.
  Task<> set_weight(InstanceName name, std::optional<std::uint32_t> weight);
  /// Nullopt restores the default policy.
  Task<> set_policy(std::string service, std::optional<BalancingPolicy> policy,
                    std::string namespace_name = std::string(kDefaultNamespace));

  /// True for Kubernetes, DNS and files, whose instances Skerry cannot change.
  virtual bool is_read_only() const { return false; }
  /// The etcd that holds the results of health checks (health_checker.h). Null if there is none, for Consul, whose
  /// agents run the checks, and for Nacos and Eureka, where each watch runs them.
  virtual std::shared_ptr<etcd::Client> health_store() const { return nullptr; }

 protected:
  virtual Task<> remove_entry(InstanceName name) = 0;
  /// Sets a key under /skerry/discovery/, or deletes it for nullopt.
  virtual Task<> store_setting(std::string key, std::optional<std::string> value) = 0;
};

struct RegistryOptions {
  /// Holds the drains, weights, policies and health of a read-only registry. May be null.
  std::shared_ptr<etcd::Client> etcd = nullptr;
  /// With a read-only registry, keep_registered() registers in `etcd`, where a supervisor looks for the instance.
  bool register_in_etcd = false;
  /// For an etcd URL; see etcd::ConnectOptions.
  std::shared_ptr<net::TlsClient> etcd_tls = nullptr;
  std::string etcd_user = {};
  /// Reads variables such as CONSUL_HTTP_TOKEN. If null, none are set.
  std::function<std::optional<std::string>(const std::string&)> environment = {};
  /// Parses the file of a file: URL; pass config::parse_yaml for YAML. If null, the file must be JSON.
  std::function<Result<boost::json::value>(std::string_view)> parse_file = {};
};

/// Creates the registry for a URL, without using the network. An empty URL stands for `options.etcd`. Fails with
/// INVALID_ARGUMENT for an invalid URL, and with the error of reading a file that the URL names.
Result<std::shared_ptr<Registry>> open_registry(std::string_view url, RegistryOptions options = {});

/// The registry in an etcd.
std::shared_ptr<Registry> registry_in(std::shared_ptr<etcd::Client> client);

}  // namespace skerry::discovery
