// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "skerry/discovery/registries/consul_registry.h"
#include "skerry/discovery/registries/dns_registry.h"
#include "skerry/discovery/registries/eureka_registry.h"
#include "skerry/discovery/registries/file_registry.h"
#include "skerry/discovery/registries/kubernetes_registry.h"
#include "skerry/discovery/registries/nacos_registry.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/connect.h"

namespace skerry::discovery {
namespace {

Result<std::shared_ptr<Registry>> open_etcd(std::string_view endpoints, const RegistryOptions& options) {
  Result<std::shared_ptr<etcd::Client>> client =
      etcd::connect({.endpoints = {std::string(endpoints)}, .tls = options.etcd_tls, .user = options.etcd_user});
  if (!client) return fail(std::move(client));
  return registry_in(*std::move(client));
}

}  // namespace

Result<std::shared_ptr<Registry>> open_registry(std::string_view url, RegistryOptions options) {
  if (url.empty() && options.etcd != nullptr) return registry_in(options.etcd);
  if (!options.environment) options.environment = [](const std::string&) { return std::optional<std::string>(); };
  for (const std::string_view scheme : {"file://", "file:"}) {
    if (url.starts_with(scheme)) return FileRegistry::open(std::string(url.substr(scheme.size())), options);
  }
  if (constexpr std::string_view kEtcd = "etcd://"; url.starts_with(kEtcd))
    return open_etcd(url.substr(kEtcd.size()), options);
  if (!url.contains("://") || url.starts_with("http://") || url.starts_with("https://")) return open_etcd(url, options);
  Result<RegistryUrl> parsed = RegistryUrl::parse(url);
  if (!parsed) return fail(std::move(parsed));
  if (parsed->scheme == "consul" || parsed->scheme == "consul+https") return ConsulRegistry::open(*parsed, options);
  if (parsed->scheme == "kubernetes" || parsed->scheme == "kubernetes+http")
    return KubernetesRegistry::open(*parsed, options);
  if (parsed->scheme == "nacos" || parsed->scheme == "nacos+https") return NacosRegistry::open(*parsed, options);
  if (parsed->scheme == "eureka" || parsed->scheme == "eureka+https") return EurekaRegistry::open(*parsed, options);
  if (parsed->scheme == "dns") return DnsRegistry::open(*parsed, options);
  return fail(
      Error::invalid_argument("unknown scheme {}://; expected http:// or https:// for etcd, consul://, nacos://, "
                              "eureka://, kubernetes://, dns:// or file:",
                              parsed->scheme));
}

}  // namespace skerry::discovery
