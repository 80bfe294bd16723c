// SPDX-License-Identifier: Apache-2.0
//
// The response body of GET /api/registry/services: the instances under /skerry/services/, grouped by service. Pure.
//
//   {"services":[{"name":"user","namespace":"public","instances":[{"id":"user-1","address":"127.0.0.1:40001", ...}]}],
//    "ignored":0}
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/etcd_registry.h"
#include "skerry/base/json.h"

namespace skerry::platform::dashboard {

/// More instances than this are not shown; they count as ignored.
inline constexpr std::size_t kMaxShownInstances = 10'000;

struct InstanceView {
  std::string id;
  std::string address;
  std::string admin_address;
  std::string version;
  std::string started_at;
  std::map<std::string, std::string> metadata;
  std::uint32_t weight = 1;
  /// "ready", "not_ready" or "unreachable"; nullopt if the instance was not probed (health.h) or has no /ready.
  std::optional<std::string> health;
  /// Why it is not ready.
  std::optional<std::string> health_detail;
};
BOOST_DESCRIBE_STRUCT(InstanceView, (),
                      (id, address, admin_address, version, started_at, metadata, weight, health, health_detail))

struct ServiceView {
  std::string name;
  std::string namespace_;
  /// By id.
  std::vector<InstanceView> instances;
};
BOOST_DESCRIBE_STRUCT(ServiceView, (), (name, namespace_, instances))

struct RegistryView {
  /// By namespace and name.
  std::vector<ServiceView> services;
  /// The number of entries that are not valid instances. Any client can write keys under the prefix.
  std::uint64_t ignored = 0;
};
BOOST_DESCRIBE_STRUCT(RegistryView, (), (services, ignored))

RegistryView view_of(const std::vector<RegistryEntry>& entries);

}  // namespace skerry::platform::dashboard
