// SPDX-License-Identifier: Apache-2.0
//
// Creates an etcd client from a list of addresses.
//
//   std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
//
// connect() does not wait for the registry; the first call opens the connection.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/etcd/client.h"
#include "skerry/net/tls.h"

namespace skerry::etcd {

/// The maximum response size. The largest response that Skerry itself requests is one page of a list.
inline constexpr std::size_t kMaxResponseBytes = std::size_t{128} << 20;
/// A connection with active calls is pinged after this much silence, to detect a member that has disappeared. Must not
/// be below etcd's minimum of 5 s.
inline constexpr std::chrono::seconds kKeepaliveInterval{6};
/// How long a member has to answer that ping before its connection is closed and its watches move to another member.
inline constexpr std::chrono::seconds kKeepaliveTimeout{3};
/// The maximum delay between attempts to connect to an unreachable member. It is well below a lease's TTL, so that
/// leases are renewed in time after a short outage.
inline constexpr std::chrono::milliseconds kReconnectMax{500};
/// The maximum number of endpoints of a client.
inline constexpr std::size_t kMaxEndpoints = 64;

struct ConnectOptions {
  /// "http://host:port", "https://host:port" or "host:port". Each entry may be a comma-separated list, as in
  /// ETCDCTL_ENDPOINTS.
  std::vector<std::string> endpoints;
  ClientOptions client{};
  /// Used for https endpoints. If null, the system's certificate authorities are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// "name:password", as in ETCDCTL_USER. If empty, the credentials in `client` apply. Never appears in errors or logs.
  std::string user = {};
  /// Try the endpoints in random order, which spreads clients over the members. False: in the order given.
  bool shuffle_endpoints = true;
};

/// Fails with INVALID_ARGUMENT if an address is invalid, there are no endpoints or more than kMaxEndpoints, or the user
/// has no password.
Result<std::shared_ptr<Client>> connect(ConnectOptions options);

struct EndpointAddress {
  /// "host:port".
  std::string target;
  bool https = false;
};

/// Parses a comma-separated list of addresses. Fails like connect().
Result<std::vector<EndpointAddress>> parse_endpoints(std::string_view list);

}  // namespace skerry::etcd
