// SPDX-License-Identifier: Apache-2.0
//
// Passes a registry's instances on to a watcher and runs their health checks in this process, for the registries that
// have no place for a checker's lock and results. Belongs to one worker.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/flat_metadata.h"
#include "skerry/discovery/registry.h"
#include "skerry/http/client.h"

namespace skerry::discovery {

/// The setting to store under heartbeat_key(). Fails with FAILED_PRECONDITION if the instance has no TTL check.
Result<std::string> heartbeat_setting(const Instance& instance, std::string_view problem);

class CheckedWatch {
 public:
  /// `default_check` is for the instances that have none. For Skerry's own, it only connects.
  CheckedWatch(RegistryWatch watcher, std::optional<HealthCheck> default_check);

  Task<> run();

  /// Replaces the drains, weights, policies and heartbeats.
  void set_settings(TextMap settings);
  /// Replaces the instances of a service, leaving out those of other namespaces. `after_loss` and `has_expired` say
  /// what the absence of an instance means, as in RegistryUpdate.
  void set_instances(const std::string& service, std::vector<Instance> instances, bool after_loss,
                     const std::function<bool(const std::string&)>& has_expired);
  /// Makes the next set_instances() tell the watcher even if nothing has changed.
  void repeat(const std::string& service) { services_[service].is_reported = false; }
  /// Stops following a service.
  void forget(const std::string& service);
  std::set<std::string> services() const;
  /// Everything has been set once. The watcher learns that when the first checks have ended.
  void set_listed() { listed_.set(); }
  /// Leaves out repetitions.
  void warn(const std::string& warning);

 private:
  struct Check {
    Instance instance;
    HealthCheck how;
    HealthVerdict verdict;
    Event has_run, stop;
  };
  struct Service {
    /// Both by id.
    std::map<std::string, Instance> instances;
    std::map<std::string, std::shared_ptr<Check>> checks;
    bool is_reported = false;
  };

  void plan_checks(Service& service);
  static void append_entries(const Service& service, std::vector<etcd::KeyValue>& entries);
  Task<> complete();
  Task<> keep_checking(std::shared_ptr<Check> check);
  Result<http::Client*> client_for(const HealthCheck& how);
  Task<> probe(HealthCheck how, net::HostPort address);
  HealthVerdict judge_heartbeat(const Check& check) const;
  void record(Check& check, HealthVerdict verdict);

  const RegistryWatch watcher_;
  const std::optional<HealthCheck> default_check_;
  std::optional<TextMap> settings_;
  std::map<std::string, Service> services_;
  std::vector<std::shared_ptr<Check>> unstarted_;
  std::set<std::string> warned_;
  Event has_unstarted_, listed_;
  bool is_complete_ = false;
  Semaphore slots_;
  /// By protocol and use of TLS. Made on demand, because TLS reads the system's certificates.
  std::map<std::pair<http::Protocol, bool>, http::Client> clients_;
};

}  // namespace skerry::discovery
