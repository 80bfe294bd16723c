// SPDX-License-Identifier: Apache-2.0
//
// PolicyBalancer balances the calls to each service as that service's BalancingPolicy says, and follows changes of the
// policy. Services and the gateway use it. Like the balancers in balancer.h, it ejects outliers and tries unreachable
// endpoints last.
//
//   http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
//                        .balancer = std::make_shared<discovery::PolicyBalancer>("eu-1a")});
//   telemetry::BaggageGuard key(telemetry::current_baggage().with("hash-key", "user-7"));
//   co_await client.get("http://cart/api/cart");
//
// The balancer also avoids an instance for 250 ms after a broken connection to it.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/discovery/balancer.h"

namespace skerry::discovery {

/// Thread-safe.
class PolicyBalancer final : public http::Balancer {
 public:
  /// `zone` is the caller's own zone, and may be empty.
  explicit PolicyBalancer(std::string zone = {}, BalancerOptions options = {});

  /// Takes the key for consistent hashing from the running task's baggage.
  std::optional<std::size_t> pick(const http::Endpoints& endpoints, const std::vector<http::EndpointState>& states,
                                  std::optional<std::size_t> avoid) override;
  /// Like pick(), but `key` takes the place of the baggage unless it is empty.
  std::optional<std::size_t> pick_for(std::string_view key, const http::Endpoints& endpoints,
                                      const std::vector<http::EndpointState>& states, std::optional<std::size_t> avoid);
  void record(const http::Endpoint& endpoint, const http::EndpointOutcome& outcome) override;

 private:
  const std::string zone_;
  const BalancerOptions options_;
  /// Keeps the outlier states, and picks among endpoints that do not come from a registry.
  PowerOfTwoBalancer plain_;
};

}  // namespace skerry::discovery
