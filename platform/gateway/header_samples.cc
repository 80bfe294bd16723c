// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles them; they are never run.
#include <chrono>
#include <memory>
#include <string>

#include "platform/gateway/gateway.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/trusted_proxies.h"
#include "skerry/discovery/resolver.h"

namespace skerry::platform::gateway::samples {

using namespace std::chrono_literals;

Task<> wait_for_shutdown();

Task<> gateway_sample(std::shared_ptr<discovery::Directory> directory) {
  std::unique_ptr<Gateway> gateway =
      co_await Gateway::make({.routes = {{.path_prefix = "/api/orders", .service = "order"}},
                              .resolver = std::make_shared<discovery::RegistryResolver>(directory)});
  net::Address address = co_await gateway->listen(*net::Address::from_ip("127.0.0.1", 8080));
  co_await wait_for_shutdown();
  co_await gateway->stop(5s);
}

Task<> request_gate_sample(GatewayOptions& options) {
  auto gate = std::make_shared<RequestGate>(RequestGateOptions{.service = "risk"});
  options.settings.set(SupervisedServices{.gates = {{"risk", gate}}});
  co_await gate->wanted().wait();
  gate->set_capacity(50);
}

Task<> route_table_sample() {
  Route orders{.path_prefix = "/api/orders", .methods = {"GET"}, .service = "order"};
  RouteTable table = co_await RouteTable::make({orders});
  RouteTable::Match match = table.find("GET", "/api/orders/17");  // match.route->service is "order"
}

void trusted_proxies_sample() {
  Result<TrustedProxies> proxies = TrustedProxies::parse({"10.0.0.0/8", "::1"});
  proxies->client_of("198.51.100.1, 203.0.113.9, 10.0.0.2");  // "203.0.113.9"
}

}  // namespace skerry::platform::gateway::samples
