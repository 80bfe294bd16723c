// SPDX-License-Identifier: Apache-2.0
//
// The resolver of a Service's clients, which may be asked for any number of names. Unlike RegistryResolver, it lets the
// directory forget the names without instances, and it waits for the registry's first answer about a name.
#pragma once

#include <memory>
#include <string>

#include "skerry/discovery/directory.h"
#include "skerry/http/internal/on_demand_resolver.h"

namespace skerry::discovery {

class ServiceResolver final : public http::internal::OnDemandResolver {
 public:
  explicit ServiceResolver(std::shared_ptr<Directory> directory);

  /// Has the registry asked for a service before its first call.
  void prepare(const std::string& service);
  /// Fails with RESOURCE_EXHAUSTED while too many names wait for the registry.
  Task<Live<http::Endpoints>> resolve(std::string authority) override;

 private:
  const std::shared_ptr<Directory> directory_;
};

}  // namespace skerry::discovery
