// SPDX-License-Identifier: Apache-2.0
//
// Keeps an ephemeral instance registered in Nacos, in a session of its own, since a session holds only one instance of
// a service. It follows the instance's drain and weight, and shows them to Nacos's other clients. Belongs to one
// worker.
#pragma once

#include <optional>

#include "skerry/discovery/registrar.h"
#include "skerry/discovery/registries/nacos_format.h"

namespace skerry::discovery {

/// Publishes the entry's overflow, if it has one that Nacos lacks.
Task<> store_nacos_overflow(nacos::Client& client, NacosEntry entry);

class NacosRegistrar {
 public:
  NacosRegistrar(nacos::Client& client, Live<Instance> instance, RegistrarOptions options);

  /// Like Registrar::run().
  Task<> run();

 private:
  Task<> follow_overrides();
  Task<> register_changes(nacos::Session& session);
  Result<NacosEntry> current_entry() const;
  Task<> restore(nacos::Session& session, nacos::Host host);
  Task<> deregister(nacos::Session& session);

  nacos::Client& client_;
  const Live<Instance> instance_;
  const RegistrarOptions options_;
  const InstanceName name_;
  const Live<TextMap> overrides_{TextMap()};
  Event has_overrides_;
  /// What the current session has registered.
  std::optional<nacos::Host> registered_;
  /// The metadata that Nacos lists instead of this process's; usually empty.
  TextMap pinned_;
  bool was_registered_ = false;
  /// That of the last reported failure, until a registration succeeds.
  std::optional<Code> failure_;
};

}  // namespace skerry::discovery
