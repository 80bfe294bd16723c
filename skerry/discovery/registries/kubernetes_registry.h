// SPDX-License-Identifier: Apache-2.0
//
// The registry in Kubernetes: lists and watches the EndpointSlices of one namespace.
#pragma once

#include <memory>
#include <string>

#include "skerry/discovery/registries/endpoint_slices.h"
#include "skerry/discovery/registries/read_only_registry.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/http/client.h"

namespace skerry::discovery {

class KubernetesRegistry final : public ReadOnlyRegistry {
 public:
  static Result<std::shared_ptr<Registry>> open(RegistryUrl url, const RegistryOptions& options);
  /// The URL has a server and a namespace. `tls` is null for plain HTTP, as `kubectl proxy` serves it.
  KubernetesRegistry(RegistryUrl url, std::shared_ptr<net::TlsClient> tls, const RegistryOptions& options);

 private:
  struct Progress;

  Task<> watch_instances(RegistryWatch watcher) override;
  Task<> list_and_watch(net::HostPort server, RegistryWatch& watcher, Progress& progress);
  Task<> list_slices(net::HostPort server, EndpointSlices& slices);
  Task<> watch_slices(net::HostPort server, RegistryWatch& watcher, Progress& progress);
  Task<http::Body> get(net::HostPort server, std::string query);

  const RegistryUrl url_;
  const std::string scheme_;
  http::Client http_;
};

}  // namespace skerry::discovery
