// SPDX-License-Identifier: Apache-2.0
//
// The resolver of a Service's clients, which may be asked for any number of names. Unlike RegistryResolver, it lets the
// directory forget the names without instances, and it waits for the registry's first answer about a name.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "skerry/discovery/directory.h"
#include "skerry/http/internal/on_demand_resolver.h"

namespace skerry::discovery {

class ServiceResolver final : public http::internal::OnDemandResolver {
 public:
  explicit ServiceResolver(std::shared_ptr<Directory> directory);

  /// Has the registry asked for a service before its first call. If there is no instance by then, that call waits
  /// briefly for one: the registration of a service that has just become ready takes time to propagate.
  void prepare(const std::string& service);
  /// Fails with RESOURCE_EXHAUSTED while too many names wait for the registry.
  Task<Live<http::Endpoints>> resolve(std::string authority) override;
  bool needs_tls(const http::Endpoint& endpoint) const override;

 private:
  using TimePoint = std::chrono::steady_clock::time_point;
  /// Until when a call that begins now waits for an instance.
  TimePoint wait_deadline(const std::string& service);

  const std::shared_ptr<Directory> directory_;
  std::mutex mutex_;
  /// When each prepared service was first called.
  std::map<std::string, std::optional<TimePoint>> first_calls_;
};

}  // namespace skerry::discovery
