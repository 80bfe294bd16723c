// SPDX-License-Identifier: Apache-2.0
//
// RouteTable maps a request's path prefix and method to a service. Only the longest matching prefix counts: a path
// under "/api/orders/archive" never falls back to "/api/orders", even if the longer prefix does not allow its method.
//
//   Route orders{.path_prefix = "/api/orders", .methods = {"GET"}, .service = "order"};
//   RouteTable table = co_await RouteTable::make({orders});
//   RouteTable::Match match = table.find("GET", "/api/orders/17");  // match.route->service is "order"
//
// Immutable and therefore thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/http/client.h"

namespace skerry::platform::gateway {

/// The maximum number of routes in a table.
inline constexpr std::size_t kMaxRoutes = 10'000;

struct Route {
  /// Matches whole path segments: "/api/orders" covers "/api/orders/1" but not "/api/orders2". "/" covers every path. A
  /// trailing slash is ignored.
  std::string path_prefix;
  /// The allowed methods, case-insensitive. GET implies HEAD. An empty list allows all methods except CONNECT and
  /// TRACE.
  std::vector<std::string> methods = {};
  /// The service name to resolve.
  std::string service;
  /// The timeout for the response to start. Defaults to ForwarderLimits::deadline.
  std::optional<std::chrono::milliseconds> deadline = std::nullopt;
  /// The upstream protocol. gRPC needs HTTP/2.
  http::Protocol protocol = http::Protocol::kHttp2;
  /// Marks a route that was not written for this gateway. Such a route is skipped without an error if it is invalid or
  /// an earlier route has the same prefix and method.
  bool optional = false;
  /// Instead of `service`: a server that the resolver does not know, as "http://host:port" or "https://host".
  std::string url = {};

  /// The service or the URL, for metrics.
  const std::string& upstream() const { return url.empty() ? service : url; }
};

class RouteTable {
 public:
  RouteTable() = default;

  /// Fails with INVALID_ARGUMENT, naming the route, if a prefix is malformed, a pattern or an admin path
  /// (is_internal_path), a method is invalid, a service name is missing, a URL has a path, or two routes have the same
  /// prefix and method.
  static Result<RouteTable> make(std::vector<Route> routes);

  enum class Outcome : std::uint8_t { kFound, kNotFound, kMethodNotAllowed };
  struct Match {
    Outcome outcome = Outcome::kNotFound;
    /// Null unless found. Valid as long as the table.
    const Route* route = nullptr;
    /// For kMethodNotAllowed: the allowed methods, sorted.
    std::vector<std::string> allow = {};
  };
  /// Finds the route, with one lookup per path segment. `path` must start with '/' and is not checked for ambiguity.
  Match find(std::string_view method, std::string_view path) const;
  /// Like find(), for an untrusted path. Fails with INVALID_ARGUMENT if an upstream could interpret the path as another
  /// route's or as an admin path (see other_readings()).
  Result<Match> match_request(std::string_view method, std::string_view path) const;

  std::size_t size() const { return size_; }
  /// Returns one route per service, sorted by service name. The pointers are valid as long as the table.
  std::vector<const Route*> services() const;

 private:
  struct TextHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  Result<> add(Route route);
  /// Returns the routes of the longest prefix of a routing key, or null if there are none.
  const std::vector<Route>* routes_for(std::string_view key) const;
  static Match match_method(const std::vector<Route>& routes, std::string_view method);

  /// Indexed by routing key. The key for "/" is empty, and no key ends in a slash.
  std::unordered_map<std::string, std::vector<Route>, TextHash, std::equal_to<>> by_prefix_;
  std::size_t size_ = 0;
  std::size_t longest_prefix_bytes_ = 0;
};

}  // namespace skerry::platform::gateway
