// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/secure_port.h"

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/testing/gateway_fixture.h"
#include "skerry/base/defer.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/internal/on_demand_resolver.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/certificate_authority.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::gateway {
namespace secure_port_test {

/// Like a service's resolver, without a registry.
class ListedInstances final : public http::internal::OnDemandResolver {
 public:
  explicit ListedInstances(http::Endpoints endpoints) : endpoints_(std::move(endpoints)) {}
  Task<Live<http::Endpoints>> resolve(std::string) override { co_return endpoints_; }
  bool needs_tls(const http::Endpoint& endpoint) const override {
    return discovery::has_secure_port(discovery::Endpoint::of(endpoint));
  }

 private:
  Live<http::Endpoints> endpoints_;
};

Task<http::Response> say(std::string text) { co_return http::text(std::move(text)); }

TEST(SecurePort, gets_tls_for_its_registered_host_beside_a_plain_instance) {
  const skerry::testing::CertificateAuthority authority;
  const disk::TemporaryDirectory folder;
  std::ofstream(folder.path("ca")) << authority.certificate();
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs
  ::setenv("SSL_CERT_FILE", folder.path("ca").c_str(), 1);
  const Defer unset([] { ::unsetenv("SSL_CERT_FILE"); });
  // NOLINTEND(concurrency-mt-unsafe)
  with_gateway([&](Fixture* f) -> Task<> {
    int checks_with_tls = 0;
    const auto answer = [&checks_with_tls](const http::Request& request) {
      const bool has_tls = request.connection->tls != nullptr;
      if (has_tls && request.path() == "/health") ++checks_with_tls;
      return say(has_tls ? "secure" : "plain");
    };
    const auto tls_for = [&](std::string host) {
      return net::TlsServer::make({.certificates = {authority.issue({.names = {std::move(host)}})}}).value();
    };
    http::Server plain(answer);
    http::Server secure(answer, {.tls = tls_for("127.0.0.1")});
    http::Server stranger(answer, {.tls = tls_for("other")});
    std::vector<discovery::Instance> instances;
    for (http::Server* server : {&plain, &secure, &stranger}) {
      const std::string address = (co_await server->listen(http::testing::any_port())).to_string();
      instances.push_back(
          {.id = address, .address = address, .metadata = {{"secure", server == &plain ? "false" : "true"}}});
    }
    const http::Endpoints both = discovery::Endpoints({instances[0], instances[1]}).addresses();
    f->resolver->set("pay", both);
    f->resolver->set("other", discovery::Endpoints({instances[2]}).addresses());
    f->base.balancer = std::make_shared<discovery::PolicyBalancer>("");
    co_await f->start_yaml(R"(
upstreams: {pay: {health_check: {path: /health, interval: 100ms}}}
defaults: {protocol: http1, preserve_host: true}
routes: [{path: /pay, service: pay}, {path: /other, service: other}])");

    http::Client direct({.resolver = std::make_shared<ListedInstances>(both)});
    std::set<std::string> through_gateway;
    std::set<std::string> from_a_service;
    // Two instances in 40 random picks.
    for (int i = 0; i < 40; ++i) {
      through_gateway.insert((co_await f->get("/pay", {{"host", "shop.example"}})).body);
      from_a_service.insert((co_await Fixture::read(co_await direct.get("http://pay/"))).body);
    }
    EXPECT_EQ(through_gateway, (std::set<std::string>{"plain", "secure"}));
    EXPECT_EQ(from_a_service, through_gateway);
    EXPECT_EQ((co_await f->get("/other", {{"host", "other"}})).status, 503);
    co_await skerry::testing::eventually([&] { return checks_with_tls > 0; });
    for (http::Server* server : {&plain, &secure, &stranger}) co_await server->stop(std::chrono::seconds(0));
  });
}

}  // namespace secure_port_test
}  // namespace skerry::platform::gateway
