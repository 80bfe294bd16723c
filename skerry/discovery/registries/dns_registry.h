// SPDX-License-Identifier: Apache-2.0
//
// The registry in DNS: SRV records, or A and AAAA records with a fixed port. Asks again when the records' TTL has
// passed. Queries use TCP (RFC 7766), so a long list is never truncated.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "skerry/discovery/registries/dns_message.h"
#include "skerry/discovery/registries/read_only_registry.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/discovery/registries/service_limit.h"

namespace skerry::discovery {

class DnsRegistry final : public ReadOnlyRegistry, public ServiceLimit {
 public:
  static Result<std::shared_ptr<Registry>> open(RegistryUrl url, const RegistryOptions& options);
  /// The URL has a server. `port` is 0 for SRV records.
  DnsRegistry(RegistryUrl url, std::uint16_t port, ServiceLimit limit, const RegistryOptions& options);

 private:
  Task<> watch_instances(RegistryWatch watcher) override;
  Task<> watch_service(std::string service, RegistryWatch watcher);
  /// Returns records whose values are IP addresses, with their ports and weights.
  Task<std::vector<DnsRecord>> look_up(std::string service);
  Task<std::vector<DnsRecord>> addresses_of(std::string name);
  /// Tries each server once.
  Task<DnsAnswer> ask(std::string name, DnsType type);

  const RegistryUrl url_;
  const std::uint16_t port_;
  std::atomic<std::size_t> current_{0};
};

}  // namespace skerry::discovery
