// SPDX-License-Identifier: Apache-2.0
//
// Generates OpenAPI 3.0 schemas for the types of typed HTTP handlers, following the mapping of skerry/base/json.h.
#pragma once

#include <boost/json/value.hpp>

#include <map>
#include <string>
#include <utility>

#include "skerry/http/internal/type_shape.h"

namespace skerry::grpc {

class StructSchemas {
 public:
  /// Schema names begin with the service's name, so that they stay distinct in the gateway's merged document.
  explicit StructSchemas(std::string service) : service_(std::move(service)) {}

  /// For a struct, returns a reference to the schema, which is stored for take().
  boost::json::object of(http::internal::ShapeFunction type);
  /// All referenced schemas by name.
  boost::json::object take() && { return std::move(schemas_); }

 private:
  std::string add_struct(http::internal::ShapeFunction type);

  std::string service_;
  std::map<http::internal::ShapeFunction, std::string> names_;
  boost::json::object schemas_;
};

}  // namespace skerry::grpc
