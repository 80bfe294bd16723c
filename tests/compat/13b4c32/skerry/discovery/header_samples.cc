// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles them; they are never run.
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/discovery/balancer.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/endpoints.h"
#include "skerry/discovery/health_checker.h"
#include "skerry/discovery/instance.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/discovery/outlier.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/discovery/registrar.h"
#include "skerry/discovery/registry.h"
#include "skerry/discovery/resolver.h"
#include "skerry/http/client.h"
#include "skerry/telemetry/ambient.h"

namespace skerry::discovery::samples {

using namespace std::chrono_literals;

void balancer_sample(std::shared_ptr<Directory> directory) {
  http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
                       .balancer = std::make_shared<discovery::PowerOfTwoBalancer>()});
}

Task<> directory_sample(std::shared_ptr<etcd::Client> client, Scope& scope) {
  discovery::Directory directory(client);
  scope.go([&]() -> Task<> { co_await directory.run(); });
  co_await directory.ready();
  Live<discovery::Endpoints> orders = directory.endpoints("order");
}

void endpoints_sample(const std::vector<Instance>& instances, const std::shared_ptr<const Endpoints>& previous,
                      Live<http::Endpoints>& live) {
  Endpoints endpoints(instances, previous.get());
  live.set(endpoints.addresses());  // for an http::Client
}

void instance_sample() {
  discovery::Instance instance{.id = "order-1", .service = "order", .address = "127.0.0.1:41234"};
  std::string key = instance_key(instance);  // "/skerry/services/public/order/order-1"
}

void outlier_sample(OutlierState& outlier, OutlierState::TimePoint now, OutlierPolicy policy) {
  outlier.record(now, CallOutcome::kFailed, policy);
  const bool usable = !outlier.ejected(now);
}

void registrar_sample(std::shared_ptr<etcd::Client> client, Scope& scope) {
  discovery::Registrar registrar(client);
  Live<discovery::Instance> instance({.id = "order-1", .service = "order", .address = "127.0.0.1:41234"});
  scope.go([&]() -> Task<> { co_await registrar.run(instance); });
}

Task<> resolver_sample(std::shared_ptr<Directory> directory) {
  http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
                       .balancer = std::make_shared<discovery::PowerOfTwoBalancer>()});
  co_await client.get("http://order/api/orders/1");
}

Task<> balancing_policy_sample(std::shared_ptr<Registry> registry) {
  discovery::BalancingPolicy policy{.algorithm = discovery::Algorithm::kConsistentHash, .hash_key = "user"};
  co_await registry->set_policy("cart", policy);
}

void health_checker_sample(std::shared_ptr<Directory> directory, Scope& scope) {
  scope.go([&] { return directory->run(); });
  scope.go([&] { return discovery::run_health_checks(directory); });
}

void instance_traits_sample() {
  Result<discovery::InstanceTraits> traits = discovery::parse_traits({.zone = "eu-1a", .tags = "canary,arm"});
}

Task<> policy_balancer_sample(std::shared_ptr<Directory> directory) {
  http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
                       .balancer = std::make_shared<discovery::PolicyBalancer>("eu-1a")});
  telemetry::BaggageGuard key(telemetry::current_baggage().with("hash-key", "user-7"));
  co_await client.get("http://cart/api/cart");
}

Task<> registry_sample() {
  std::shared_ptr<discovery::Registry> registry = co_await discovery::open_registry("consul://127.0.0.1:8500");
  co_await registry->add({.id = "legacy-1", .service = "legacy", .address = "10.0.0.7:80"});
  co_await registry->drain({"public", "legacy", "legacy-1"}, "kernel upgrade");
  discovery::RegistryListing listing = co_await registry->list();
}

}  // namespace skerry::discovery::samples
