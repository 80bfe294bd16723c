// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/discovery.h"

#include <boost/json/value.hpp>

#include <utility>

#include "skerry/config/yaml.h"
#include "skerry/discovery/internal/slots.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::internal {

discovery::Instance with_traits(discovery::Instance instance, const ServiceOptions& options) {
  const discovery::InstanceTraits& traits = options.traits;
  instance.version = traits.version;
  instance.zone = traits.zone;
  instance.weight = traits.weight;
  instance.tags = traits.tags;
  instance.metadata.insert(traits.metadata.begin(), traits.metadata.end());
  instance.check = traits.check;
  if (instance.check) instance.check->tls = !options.tls.cert.empty();
  return instance;
}

Result<std::unique_ptr<ServiceDiscovery>> ServiceDiscovery::open(const ServiceOptions& options,
                                                                 std::shared_ptr<etcd::Client> etcd,
                                                                 telemetry::Telemetry& telemetry,
                                                                 const ReadEnvironment& environment) {
  if (options.registry == kNone || (options.registry.empty() && etcd == nullptr)) return nullptr;
  Result<std::shared_ptr<net::TlsClient>> tls = make_etcd_tls_client(options.etcd_tls, options.tls);
  if (!tls) return fail(std::move(tls));
  Result<std::shared_ptr<discovery::Registry>> registry =
      discovery::open_registry(options.registry, {.etcd = std::move(etcd),
                                                  .register_in_etcd = environment("SKERRY_REGISTER_IN_ETCD") == "1",
                                                  .etcd_tls = *std::move(tls),
                                                  .etcd_user = options.etcd_user,
                                                  .environment = environment,
                                                  .parse_file = config::parse_yaml});
  if (!registry) return fail(std::move(registry).error().annotate("--registry"));
  return std::make_unique<ServiceDiscovery>(options, *std::move(registry), telemetry);
}

ServiceDiscovery::ServiceDiscovery(const ServiceOptions& options, std::shared_ptr<discovery::Registry> registry,
                                   telemetry::Telemetry& telemetry)
    : options_(options),
      url_(options.registry.empty() ? options.etcd : options.registry),
      registry_(std::move(registry)),
      telemetry_(telemetry) {}

std::shared_ptr<http::Resolver> ServiceDiscovery::resolver(TaskQueue& watches, const std::string& service) {
  if (directory_ == nullptr) {
    discovery::DirectoryOptions options{.keep_lost = discovery::kKeepLost,
                                        .cache_file = options_.cache_directory / "registry-cache.json",
                                        .cache_source = url_,
                                        .only_requested = true};
    options.on_warning = [this](const std::string& warning) {
      telemetry_.logger().write(telemetry::LogLevel::kWarning, "registry entry ignored", {{"reason", warning}});
    };
    options.on_connection = [this, failing = std::make_shared<bool>(false)](const Result<>& state) {
      if (std::exchange(*failing, !state) || state) return;
      telemetry_.logger().write(telemetry::LogLevel::kWarning,
                                "cannot read the registry; using the last known instances",
                                {{"registry", url_}, {"error", state.error().message()}});
    };
    directory_ = std::make_shared<discovery::Directory>(registry_, std::move(options));
    resolver_ = std::make_shared<discovery::ServiceResolver>(directory_);
    watches.push({"discovery", [directory = directory_] { return directory->run(); }});
  }
  if (!service.empty() && net::internal::is_service_name(service)) resolver_->prepare(service);
  return resolver_;
}

Task<std::uint32_t> ServiceDiscovery::count_slots(std::string service) {
  const Live<discovery::Endpoints> endpoints = directory_->endpoints(service);
  if (endpoints.get()->addresses().empty()) (void)co_await resolver_->resolve(service);
  const auto now = endpoints.get();
  if (const std::uint32_t count = discovery::slot_count(*now)) co_return count;
  if (now->empty()) co_return Error::unavailable("there is no endpoint for {}", service).as_server_fault();
  co_return Error::failed_precondition("the instances of {} have no slots; give it `slots` in the project file",
                                       service)
      .as_server_fault();
}

Task<> ServiceDiscovery::keep_registered(Live<discovery::Instance> instance, Live<bool> registered) {
  discovery::RegistrarOptions options;
  options.on_state = [this, registered = std::move(registered)](const Result<>& state) {
    if (state) {
      registered.set(true);
      telemetry_.logger().write(telemetry::LogLevel::kInfo, "registered", {{"registry", url_}});
    } else {
      telemetry_.logger().write(telemetry::LogLevel::kWarning, "not registered",
                                {{"registry", url_}, {"error", state.error().message()}});
    }
  };
  return registry_->keep_registered(std::move(instance), std::move(options));
}

}  // namespace skerry::internal
