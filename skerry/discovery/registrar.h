// SPDX-License-Identifier: Apache-2.0
//
// Registrar keeps an instance registered while its process runs. The entry is attached to a lease, so it expires if the
// process is killed; a graceful shutdown removes it immediately. A registry outage does not remove the entry. If the
// lease expires or the entry is deleted or overwritten, the instance registers again. A second process that registers
// the same instance id takes over the entry until that process stops.
//
//   discovery::Registrar registrar(client);
//   Live<discovery::Instance> instance({.id = "order-1", .service = "order", .address = "127.0.0.1:41234"});
//   scope.go([&]() -> Task<> { co_await registrar.run(instance); });
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/discovery/instance.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/session.h"

namespace skerry::discovery {

struct RegistrarOptions {
  /// Lease options. `session.ttl` is how long a killed process stays in the registry.
  etcd::SessionOptions session{};
  /// Optional. Called with success after every registration, and with the reason when the instance is not registered.
  std::function<void(const Result<>&)> on_state = {};
  /// Sets the weight to zero before deregistering, which tells callers that the entry did not expire by accident (see
  /// DirectoryOptions::keep_lost).
  bool drain_on_exit = false;
};

class Registrar {
 public:
  explicit Registrar(std::shared_ptr<etcd::Client> client, RegistrarOptions options = {});
  Registrar(const Registrar&) = delete;
  Registrar& operator=(const Registrar&) = delete;

  /// Keeps the latest value of `instance` registered until cancelled (weight 0 drains it), then deregisters within
  /// `session.revoke_timeout`. Keeps retrying while the registry is unreachable. Fails with INVALID_ARGUMENT if the
  /// instance is invalid or its key changes, and with permanent registry errors; PERMISSION_DENIED counts as one only
  /// before the first registration. Only one task may call it at a time.
  Task<> run(Live<Instance> instance);

  /// Whether the instance is in the registry, as far as this process knows.
  Live<bool> registered() const { return registered_; }

 private:
  Task<> register_repeatedly(Live<Instance> instance, std::optional<etcd::Lease>& lease);
  Task<> register_once(Live<Instance> instance, std::string key, std::optional<etcd::Lease>& lease, Backoff& outer);
  Task<> watch_entry(std::string key, std::string value, etcd::LeaseId lease);
  Task<> keep_registered(Live<Instance> instance, std::string key, etcd::LeaseId lease, Backoff& outer);
  Task<> put_until_done(std::string key, std::string value, etcd::LeaseId lease);
  void set_state(const Result<>& state);

  const std::shared_ptr<etcd::Client> client_;
  const RegistrarOptions options_;
  const Live<bool> registered_{false};
};

}  // namespace skerry::discovery
