// SPDX-License-Identifier: Apache-2.0
//
// The registry in Eureka. A drain is also a status override, which Eureka's other clients respect.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/discovery/registries/eureka_client.h"
#include "skerry/discovery/registry.h"

namespace skerry::discovery {

class EurekaRegistry final : public Registry, public ServiceLimit {
 public:
  static Result<std::shared_ptr<Registry>> open(RegistryUrl url, const RegistryOptions& options);
  EurekaRegistry(EurekaSettings settings, ServiceLimit limit) : ServiceLimit(limit), client_(std::move(settings)) {}

  Task<> watch(RegistryWatch watcher) override;
  Task<> keep_registered(Live<Instance> instance, RegistrarOptions options) override;
  Task<> add(Instance instance) override;
  Task<> heartbeat(InstanceName name, std::string problem) override;

 private:
  struct Registration {
    /// The last instance that was sent, which Eureka may have even if the call has failed.
    Live<Instance>::Snapshot sent;
    /// Zero unless Eureka has confirmed it.
    std::int64_t changed_ms = 0;
  };

  Task<> remove_entry(InstanceName name) override;
  Task<> store_setting(std::string key, std::optional<std::string> value) override;

  Task<EurekaEntry> find(InstanceName name);
  Task<> override_status(InstanceName name, bool is_drained);
  Task<std::int64_t> enter(Instance instance, bool is_persistent);
  /// Returns whether it had to register.
  Task<bool> renew(Live<Instance>::Snapshot instance, Registration& registration);
  Task<> renew_repeatedly(Live<Instance> instance, RegistrarOptions options, Registration& registration);
  Task<> leave(Live<Instance>::Snapshot instance);

  EurekaClient client_;
};

}  // namespace skerry::discovery
