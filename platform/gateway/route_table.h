// SPDX-License-Identifier: Apache-2.0
//
// RouteTable finds the most specific route for a request. An exact host precedes a wildcard, which precedes routes
// without hosts. From left to right, a literal segment precedes a variable, which precedes the end of a prefix. For the
// same path, a regular expression or a verb comes first, and then more header and query conditions. The method is
// checked last: a path under "/api/orders/archive" never falls back to "/api/orders", even if the longer prefix does
// not allow its method.
//
//   Route orders{.path_prefix = "/api/orders", .methods = {"GET"}, .service = "order"};
//   RouteTable table = co_await RouteTable::make({orders});
//   RouteTable::Match match = table.find("GET", "/api/orders/17");  // match.route->service is "order"
//
// Immutable and therefore thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/listener_keys.h"
#include "platform/gateway/route.h"
#include "skerry/http/message.h"

namespace skerry::platform::gateway {

/// The maximum number of routes in a table.
inline constexpr std::size_t kMaxRoutes = 10'000;
/// How many regular expressions and verbs these may have. Each takes up to 256 KiB.
inline constexpr std::size_t kMaxRouteExpressions = 1000;

/// Whether this is a name such as "shop.example" or "*.shop.example", without a port.
bool is_host_pattern(std::string_view host);

class RouteTable {
 public:
  RouteTable();

  /// Fails with INVALID_ARGUMENT, naming the route, if a prefix is malformed, a pattern or an admin path
  /// (is_internal_path), a method is invalid, a service name is missing, a URL has a path, or two routes have the same
  /// name or conditions. Skips routes to a service that have no path.
  static Result<RouteTable> make(std::vector<Route> routes);

  enum class Outcome : std::uint8_t { kFound, kNotFound, kMethodNotAllowed };
  struct Match {
    Outcome outcome = Outcome::kNotFound;
    /// Null unless found. Valid as long as the table.
    const Route* route = nullptr;
    /// For kMethodNotAllowed: the allowed methods, sorted.
    std::vector<std::string> allow = {};
    http::PathParameters parameters = {};
  };
  /// Finds the route, with one lookup per path segment. `path` must start with '/' and is not checked for ambiguity.
  /// `request` supplies the host, the headers and the query. The route may be one that `listener` does not serve: it
  /// then stands in the way of all others, and the request is to get 404.
  Match find(std::string_view method, std::string_view path, const http::RequestHead& request = {},
             std::string_view listener = kMainListener) const;
  /// Like find(), for an untrusted path. Fails with INVALID_ARGUMENT if an upstream could interpret the path as another
  /// route's or as an admin path (see other_readings()).
  Result<Match> match_request(std::string_view method, std::string_view path, const http::RequestHead& request = {},
                              std::string_view listener = kMainListener) const;

  std::span<const Route> routes() const;
  std::size_t size() const { return routes().size(); }
  /// Returns one route per service, sorted by service name. The pointers are valid as long as the table.
  std::vector<const Route*> services() const;

 private:
  struct Index;
  std::shared_ptr<Index> index_;
};

}  // namespace skerry::platform::gateway
