// SPDX-License-Identifier: Apache-2.0
//
// The parts of an OpenAPI operation that come from an HTTP route's name and signature.
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

#include "skerry/grpc/rest/struct_schema.h"
#include "skerry/http/internal/route_signature.h"

namespace skerry::grpc {

/// "getNotesById" for GET /api/notes/{id}. It depends on no other route, but is not always unique.
std::string default_operation_id(std::string_view method, std::string_view path);
/// "notes" for /api/v1/notes/{id}. Empty if the path has no such segment.
std::string_view default_tag(std::string_view path);

/// Adds the handler's query parameters, body and results, and the route's texts.
void describe_handler(boost::json::object& operation, const http::internal::RouteSignature& signature,
                      StructSchemas& structs);

struct ErrorResponses {
  /// The key in components.responses.
  std::string name = "Error";
  int invalid_status = 400;
};

/// Adds what also applies to the routes of gRPC methods: security, other parameters, and error responses.
void describe_middleware(boost::json::object& operation, const http::internal::RouteSignature& signature,
                         const ErrorResponses& errors, boost::json::object& components);

}  // namespace skerry::grpc
