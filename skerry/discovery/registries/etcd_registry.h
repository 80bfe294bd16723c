// SPDX-License-Identifier: Apache-2.0
//
// The registry in etcd. docs/reference/discovery.md describes the keys.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/discovery/registry.h"

namespace skerry::discovery {

class EtcdRegistry : public Registry {
 public:
  explicit EtcdRegistry(std::shared_ptr<etcd::Client> client) : client_(std::move(client)) {}

  Task<> watch(RegistryWatch watcher) override;
  Task<> keep_registered(Live<Instance> instance, RegistrarOptions options) override;
  Task<> add(Instance instance) override;
  Task<> heartbeat(InstanceName name, std::string problem) override;
  std::shared_ptr<etcd::Client> health_store() const override { return client_; }

 protected:
  Task<> remove_entry(InstanceName name) override;
  Task<> store_setting(std::string key, std::optional<std::string> value) override;

  /// Reports the keys under /skerry/discovery/ and sets `listed` after the first listing. Returns if the user may not
  /// read them, since a role need not grant more than /skerry/services/.
  Task<> watch_settings(RegistryWatch watcher, Event& listed);

 private:
  const std::shared_ptr<etcd::Client> client_;
};

}  // namespace skerry::discovery
