// SPDX-License-Identifier: Apache-2.0
//
// The registry in Nacos: instances from its naming service, and the operators' settings from one of its documents.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/discovery/registries/registry_url.h"
#include "skerry/discovery/registry.h"
#include "skerry/nacos/internal/client.h"

namespace skerry::discovery {

class NacosRegistry final : public Registry, public ServiceLimit {
 public:
  static Result<std::shared_ptr<Registry>> open(RegistryUrl url, const RegistryOptions& options);
  NacosRegistry(nacos::Settings settings, ServiceLimit limit) : ServiceLimit(limit), client_(std::move(settings)) {}

  Task<> watch(RegistryWatch watcher) override;
  Task<> keep_registered(Live<Instance> instance, RegistrarOptions options) override;
  Task<> add(Instance instance) override;
  Task<> heartbeat(InstanceName name, std::string problem) override;

 private:
  Task<> remove_entry(InstanceName name) override;
  Task<> store_setting(std::string key, std::optional<std::string> value) override;

  nacos::Client client_;
  std::atomic<bool> has_registered_{false};
};

}  // namespace skerry::discovery
