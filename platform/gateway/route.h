// SPDX-License-Identifier: Apache-2.0
//
// A Route says which requests it matches, where they go, and which features apply to them.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/sections.h"
#include "platform/settings/setting_types.h"
#include "skerry/http/client_options.h"

namespace skerry::platform::gateway {

struct Demands;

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
  /// Instead of `service`: a server that the resolver does not know, as "http://host:port", "https://host" or
  /// "unix:/path".
  std::string url = {};
  /// Instead of `path_prefix`: a whole path, in which "{name}" and "*" match one segment, and a final "{name...}" or
  /// "**" matches the rest. The last segment may be "{name}:verb".
  std::string path = {};
  /// Host names such as "shop.example" or "*.shop.example". An empty list matches every host.
  std::vector<std::string> hosts = {};
  /// Headers and query parameters that the request must have. A value that ends in "*" is a prefix.
  std::map<std::string, std::string> match_headers = {};
  std::map<std::string, std::string> match_query = {};
  /// The label in metrics, spans and logs. RouteTable sets it to the path or prefix if it is empty.
  std::string name = {};
  /// Set by RouteTable: the given name, or else the route's conditions, as in "GET /api/orders". Unique in a table and
  /// stable across reloads.
  std::string id = {};
  /// For an https URL with its own CA or client certificate, otherwise null. Unchanged settings keep the same object
  /// across routes and reloads.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  Sections settings = {};
  /// Sends the client's Host upstream, instead of the service's name or the URL's host. See sends_clients_host().
  bool preserve_host = true;
  /// If false, a gRPC call is a request like any other, with the same limits and timeouts.
  bool grpc = true;
  /// Whether the route also takes /health, /ready, /metrics and /debug.
  bool admin_paths = false;
  /// Narrows `path_prefix` to the paths that match this RE2 expression as a whole.
  std::string path_regex = {};
  /// Headers and query parameters whose whole value must match an RE2 expression.
  std::map<std::string, std::string> match_headers_regex = {};
  std::map<std::string, std::string> match_query_regex = {};
  /// Whether the route or the defaults have written `preserve_host`.
  bool sets_preserve_host = false;
  /// Whether a request must have a final slash exactly if `path` has one.
  bool match_slash = false;
  /// Whether the route takes /health and /ready even without `admin_paths`.
  bool health_paths = false;
  /// See combinations/protections.h. Null unless the route was read from a document.
  std::shared_ptr<const Demands> demands = nullptr;

  /// The service or the URL, for metrics. Empty if the gateway itself responds.
  const std::string& upstream() const { return url.empty() ? service : url; }
  /// Empty for a route that stands for the REST paths that its service advertises.
  const std::string& pattern() const { return path.empty() ? path_prefix : path; }
  /// What the route matches, as text.
  std::string conditions() const;
  /// The deadline that applies without `deadline`, except to gRPC.
  std::chrono::milliseconds usual_deadline(std::chrono::milliseconds of_gateway) const;
  /// `preserve_host`, which holds for an https URL only if it is written.
  bool sends_clients_host() const;
  /// Whether this is an admin path that the route does not take. Precondition: as for is_internal_path().
  bool hides(std::string_view canonical) const;
  void declare(Fields& fields);
};

}  // namespace skerry::platform::gateway
