// SPDX-License-Identifier: Apache-2.0
//
// What is known about a route before its first request. Its middleware, from the outside in, and then its handler's
// parameters and result each add their part. The checks at startup and the OpenAPI document read it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <typeindex>
#include <vector>

#include "skerry/http/internal/security_scheme.h"
#include "skerry/http/internal/type_shape.h"
#include "skerry/http/middleware.h"

namespace skerry::http::internal {

struct RouteSignature {
  struct Success {
    int status = 200;
    /// Null without content.
    ShapeFunction body = nullptr;
  };
  /// A parameter that is not a member of a struct. The views refer to literals.
  struct Parameter {
    std::string_view name;
    std::string_view in;
    std::string_view description;
    std::string schema_json;
    bool is_required = false;
  };
  struct Authentication {
    /// Alternatives. Empty if OpenAPI cannot describe the credentials.
    std::vector<SecurityScheme> schemes;
    /// Whether anything verifies the credentials, and whether a request must have them.
    bool is_read = false;
    bool is_required = false;
    bool has_policy = false;
  };

  void add_path(ShapeFunction shape);
  void add_query(ShapeFunction shape);
  void add_headers(ShapeFunction shape);
  void add_body(ShapeFunction shape, std::string_view type);
  void add_success(int status, ShapeFunction shape);
  /// Adds a refusal unless the middleware so far attaches a value of this type.
  void require_value(std::type_index type);

  std::string method;
  std::vector<FieldShape> path;
  std::vector<FieldShape> query;
  std::vector<FieldShape> headers;
  std::vector<Parameter> parameters;
  ShapeFunction body = nullptr;
  std::string_view body_type;
  bool rejects_unknown_fields = false;
  /// Empty if the handler returns a Response.
  std::vector<Success> successes;
  std::vector<int> error_statuses;
  /// map_errors writes the errors, so their schema is unknown.
  bool maps_errors = false;
  /// Middleware may answer with a stored response, which a guard inside it would not see.
  bool replays_responses = false;
  /// The route is marked with public_route().
  bool is_public = false;
  /// One for each guard.
  std::vector<Authentication> authentications;
  std::vector<std::type_index> provided;

  std::string operation_id;
  std::string summary;
  std::string description;
  std::vector<std::string> tags;
  bool is_deprecated = false;

  /// Why the route cannot work. A refusal keeps it from being added, and Routes::check reports a defect.
  std::vector<std::string> refusals;
  std::vector<std::string> defects;
};

/// The header that FromHeaders reads for a member's key: "x-api-key" for "x_api_key".
std::string header_name(std::string_view key);

using DescribeRoute = std::function<void(RouteSignature&)>;

/// Returns middleware that runs `middleware`, which may be null, and that describes each route that it is added to.
Middleware with_description(Middleware middleware, DescribeRoute describe);
/// Adds the description of `middleware`, if it has one, and returns what is left to run, which may be null.
Middleware apply_description(const Middleware& middleware, RouteSignature& signature);

}  // namespace skerry::http::internal
