// SPDX-License-Identifier: Apache-2.0
//
// Generates OpenAPI 3.0 schemas for protobuf messages, following the protobuf JSON mapping.
#pragma once

#include <boost/json/value.hpp>
#include <google/protobuf/descriptor.h>

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace skerry::grpc {

/// The comments of .proto files by the full names of what they describe.
using Comments = std::unordered_map<std::string_view, std::string_view>;

class JsonSchemas {
 public:
  explicit JsonSchemas(Comments comments) : comments_(std::move(comments)) {}

  /// Returns a reference to the schema, which is stored for take(). Types with a special JSON form are inlined.
  boost::json::value of_message(const google::protobuf::Descriptor& message);
  boost::json::value of_field(const google::protobuf::FieldDescriptor& field);

  /// The schema of the field at a dotted path; a string schema if there is no such field.
  boost::json::value of_path(const google::protobuf::Descriptor& message, std::string_view path);

  /// A request's query parameters: all fields not covered by the path or `body`. Nested fields use dotted
  /// names.
  boost::json::array query_parameters(const google::protobuf::Descriptor& request,
                                      const std::vector<std::string>& in_path, std::string_view body);

  /// Adds the comment of that name as the description.
  void describe(std::string_view name, boost::json::object& target) const;

  /// All referenced schemas by name, plus the error schema.
  boost::json::object take() &&;

 private:
  struct Query;
  boost::json::value of_value(const google::protobuf::FieldDescriptor& field);
  void add_query(const google::protobuf::Descriptor& message, const std::string& prefix, Query& query);

  Comments comments_;
  boost::json::object schemas_;
};

}  // namespace skerry::grpc
