// SPDX-License-Identifier: Apache-2.0
//
// Name resolution and load balancing for http::Client. A Resolver maps a request's authority ("user", "127.0.0.1:8080")
// to a live list of endpoints, and a Balancer picks one. Both are interfaces, so a registry can back them. By default,
// names are looked up in DNS and the less busy of two random endpoints is picked.
//
//   auto resolver = std::make_shared<http::StaticResolver>();
//   resolver->set("user", {{.address = {"127.0.0.1", 7001}}, {.address = {"127.0.0.1", 7002}}});
//   http::Client client({.resolver = resolver});
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/base/error.h"
#include "skerry/net/address.h"

namespace skerry::http {

struct Endpoint {
  /// Port 0 means the default port of the request's scheme: 80 or 443.
  net::HostPort address = {};
  /// Data that a resolver passes to its matching balancer. Opaque to the client.
  std::shared_ptr<const void> tag = nullptr;

  friend bool operator==(const Endpoint& a, const Endpoint& b) { return a.address == b.address; }
};

using Endpoints = std::vector<Endpoint>;

/// Maps authorities to endpoints. Implementations must be thread-safe.
class Resolver {
 public:
  virtual ~Resolver() = default;
  /// Returns the authority's endpoints, which stay up to date while the Live is held. The client calls this once per
  /// authority and worker. An empty list is valid and makes requests fail with UNAVAILABLE. Fails with NOT_FOUND for an
  /// unknown name and INVALID_ARGUMENT for an invalid one.
  virtual Task<Live<Endpoints>> resolve(std::string authority) = 0;
};

/// How a request ended, for the balancer.
struct EndpointOutcome {
  /// Null if a response arrived, regardless of its status.
  const Error* error = nullptr;
  /// The response status, or 0 if there was no response. 500 for a gRPC call that the server failed at once.
  int status = 0;
  /// The time from picking the endpoint to receiving the response headers.
  std::chrono::nanoseconds latency{0};
};

/// The client's view of an endpoint at the time of a pick.
struct EndpointState {
  /// The client's requests in flight from this worker to the endpoint. Just after a failure or a 5xx response, those
  /// of the busiest endpoint, so that failing quickly attracts no requests.
  std::uint32_t in_flight = 0;
  /// The last attempt to connect failed and the next one is not due yet.
  bool backing_off = false;
};

/// Picks an endpoint for each request. Implementations must be thread-safe.
class Balancer {
 public:
  virtual ~Balancer() = default;
  /// Returns the index of the endpoint to use, or nullopt if none is usable. `states` is parallel to `endpoints`.
  /// `avoid` is an endpoint that just failed for this request; pick it only as a last resort.
  virtual std::optional<std::size_t> pick(const Endpoints& endpoints, const std::vector<EndpointState>& states,
                                          std::optional<std::size_t> avoid) = 0;
  /// Reports how a request ended. Called once for each pick() whose endpoint was used.
  virtual void record(const Endpoint& endpoint, const EndpointOutcome& outcome) {
    (void)endpoint;
    (void)outcome;
  }
};

/// Draws two endpoints at random and picks the one with fewer requests in flight. Unreachable endpoints are a last
/// resort. For weights and outlier ejection, use discovery::PowerOfTwoBalancer.
class PowerOfTwoBalancer final : public Balancer {
 public:
  std::optional<std::size_t> pick(const Endpoints& endpoints, const std::vector<EndpointState>& states,
                                  std::optional<std::size_t> avoid) override;
};

/// The default resolver. Uses the authority as the address; the host is an IP literal or a DNS name.
class AuthorityResolver final : public Resolver {
 public:
  Task<Live<Endpoints>> resolve(std::string authority) override;
};

/// Resolves names to manually configured endpoints, and all other names like AuthorityResolver. To call a server on a
/// Unix domain socket, give a name the endpoint "unix:PATH", and use that name as the URL's host.
class StaticResolver final : public Resolver {
 public:
  /// Replaces the endpoints of a name. Clients see the change immediately. Thread-safe.
  void set(std::string authority, Endpoints endpoints);
  Task<Live<Endpoints>> resolve(std::string authority) override;

 private:
  std::mutex mutex_;
  std::map<std::string, Live<Endpoints>> lives_;
};

}  // namespace skerry::http
