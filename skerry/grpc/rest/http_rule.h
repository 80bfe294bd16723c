// SPDX-License-Identifier: Apache-2.0
//
// Parses google.api.http annotations, which assign REST routes to a method.
//
//   rpc GetUser(UserRequest) returns (UserResponse) {
//     option (google.api.http) = {get: "/api/users/{user_id}"};
//   }
//
// The annotation is read from the method descriptor by field number (google/api/annotations.proto and http.proto), so a
// program may be built with any copy of those files. Does no I/O.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::grpc {

/// One route of a method.
struct HttpRule {
  /// "GET"; "*" for all.
  std::string method;
  /// The path's template: "/v1/{name=shelves/*}:close".
  std::string path;
  /// The request field that the body maps to; "*" for the whole request; empty if there is no body.
  std::string body = {};
  /// The response field to send as the body; empty for the whole response.
  std::string response_body = {};
  friend bool operator==(const HttpRule&, const HttpRule&) = default;
};

/// The rules of a method, the additional bindings after the first.
std::vector<HttpRule> http_rules(const google::protobuf::MethodDescriptor& method);

/// A parsed google.api.HttpRule template: Template = "/" Segments [ ":" Verb ].
class PathTemplate {
 public:
  /// INVALID_ARGUMENT for a malformed template. http::Router validates names and anything after "**".
  static Result<PathTemplate> parse(std::string_view text);

  /// The pattern for http::Router that matches the same paths, whatever their verb.
  const std::string& pattern() const { return pattern_; }
  /// The suffix after ':', if it follows a variable.
  const std::string& verb() const { return verb_; }
  /// Whether the path ends with the verb; true without one.
  bool has_verb(std::string_view path) const;
  /// The fields bound to variables.
  std::vector<std::string> fields() const;

  using Values = std::vector<std::pair<std::string, std::string>>;
  /// Extracts the variables from a path that matches the pattern and verb. Single-segment variables are fully decoded;
  /// in others, reserved characters stay encoded to preserve segment boundaries.
  Values values(std::string_view path) const;

 private:
  struct Variable {
    std::string field;
    std::size_t first;
    std::size_t end;
    bool is_one_segment;
  };

  /// `name` is the router's name for the first wildcard in `segments`.
  void add_segments(std::string_view segments, std::string name);

  std::string pattern_;
  std::string verb_;
  std::size_t segments_ = 0;
  bool has_rest_ = false;
  std::vector<Variable> variables_;
};

}  // namespace skerry::grpc
