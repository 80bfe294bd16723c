// SPDX-License-Identifier: Apache-2.0
//
// The registry in Consul: instances and health from its catalog, and the operators' settings from its key-value store.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "skerry/discovery/registries/consul_client.h"
#include "skerry/discovery/registries/consul_format.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/discovery/registries/service_limit.h"
#include "skerry/discovery/registry.h"

namespace skerry::discovery {

class ConsulRegistry final : public Registry, public ServiceLimit {
 public:
  static Result<std::shared_ptr<Registry>> open(RegistryUrl url, const RegistryOptions& options);
  ConsulRegistry(std::vector<net::HostPort> agents, std::shared_ptr<net::TlsClient> tls, ConsulToken token,
                 ServiceLimit limit);

  Task<> watch(RegistryWatch watcher) override;
  Task<> keep_registered(Live<Instance> instance, RegistrarOptions options) override;
  Task<> add(Instance instance) override;
  Task<> heartbeat(InstanceName name, std::string problem) override;

 private:
  Task<> remove_entry(InstanceName name) override;
  Task<> store_setting(std::string key, std::optional<std::string> value) override;

  Task<> watch_settings(RegistryWatch watcher, Event& listed);
  Task<> watch_service(std::string service, RegistryWatch watcher);
  Task<ConsulPlace> find(InstanceName name);
  /// Makes the call on each agent that has the service. Fails with FAILED_PRECONDITION if no reachable agent has it.
  Task<> call_holders(std::string id, ConsulCall request);

  ConsulClient client_;
};

}  // namespace skerry::discovery
