// SPDX-License-Identifier: Apache-2.0
//
// InstanceAdmin changes an instance in a registry for an operator, and refuses what would not last or have no effect.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "skerry/discovery/registry.h"

namespace skerry::platform {

/// The registry must outlive this object.
class InstanceAdmin {
 public:
  /// `warn` gets what the registry says about entries that it has left out.
  InstanceAdmin(discovery::Registry& registry, discovery::InstanceName name,
                std::function<void(const std::string&)> warn)
      : registry_(registry), name_(std::move(name)), warn_(std::move(warn)) {}

  /// The instances of the name's service, or of all services if it has none.
  Task<discovery::RegistryListing> list();
  Task<discovery::Instance> find();
  /// Registers a persistent instance under the name.
  Task<> add(discovery::Instance instance);
  Task<> remove();
  /// An empty `problem` means healthy.
  Task<> heartbeat(std::string problem);

 private:
  discovery::Registry& registry_;
  const discovery::InstanceName name_;
  const std::function<void(const std::string&)> warn_;
};

}  // namespace skerry::platform
