// SPDX-License-Identifier: Apache-2.0
//
// Nacos's services and their instances, in the namespace and group of the client's URL. The sessions are those of
// Module::kNaming.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "skerry/nacos/internal/session.h"

namespace skerry::nacos {

/// By default, Nacos refuses an instance whose keys and values have more characters together.
inline constexpr std::size_t kMaxMetadataBytes = 1024;

struct Host {
  net::HostPort address;
  std::string cluster;
  double weight = 1;
  bool is_healthy = true;
  bool is_enabled = true;
  bool is_ephemeral = true;
  std::map<std::string, std::string> metadata = {};
  bool operator==(const Host&) const = default;
};

struct ServiceHosts {
  /// Without the group.
  std::string name;
  /// Orders the lists of one server.
  std::int64_t version = 0;
  std::vector<Host> hosts = {};
};

/// An ephemeral host lasts as long as the session, and replaces the one that the session had for this service.
Task<> register_host(Session& session, std::string service, Host host);
Task<> deregister_host(Session& session, std::string service, Host host);

Task<ServiceHosts> query_service(Session& session, std::string service);
/// Changes then arrive as pushes, for service_in().
Task<ServiceHosts> subscribe(Session& session, std::string service);
Task<> unsubscribe(Session& session, std::string service);
Result<ServiceHosts> service_in(const Envelope& message);

Task<std::set<std::string>> list_services(Session& session);

}  // namespace skerry::nacos
