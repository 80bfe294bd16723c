// SPDX-License-Identifier: Apache-2.0
//
// Generates OpenAPI 3.0 schemas for the types of typed HTTP handlers, following the mapping of skerry/base/json.h.
#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "skerry/http/internal/type_shape.h"

namespace skerry::grpc {

class StructSchemas {
 public:
  /// Schema names begin with the service's name, so that they stay distinct in the gateway's merged document.
  explicit StructSchemas(std::string service) : service_(std::move(service)) {}

  /// What a request may hold, with constraints and defaults. For a struct, returns a reference to the schema, which is
  /// stored for take().
  boost::json::object of(http::internal::ShapeFunction type, bool rejects_unknown_fields = false);
  /// What a response holds: every member that is always written is required, and nothing checks constraints. If a
  /// struct's two schemas differ, the name of the one that is asked for second ends in "Input" or "Output".
  boost::json::object of_response(http::internal::ShapeFunction type);
  /// A path or query parameter, which cannot be null.
  boost::json::object of_parameter(const http::internal::FieldShape& field);
  /// All referenced schemas by name.
  boost::json::object take() && { return std::move(schemas_); }

 private:
  enum class Use : std::uint8_t { kRequest, kStrictRequest, kResponse };

  boost::json::object of_type(http::internal::ShapeFunction type, Use use, skerry::internal::Constraints limits);
  boost::json::object of_field(const http::internal::FieldShape& field, Use use, bool may_be_null);
  boost::json::object of_union(const http::internal::TypeShape& shape, Use use);
  std::string add_struct(const http::internal::TypeShape& shape, Use use);

  std::string service_;
  /// By the address of the struct's fields, which a type that is mapped to the struct shares, and its signature.
  std::map<std::tuple<const void*, std::string_view, Use>, std::string> names_;
  boost::json::object schemas_;
};

}  // namespace skerry::grpc
