// SPDX-License-Identifier: Apache-2.0
//
// A call through a REST route from a google.api.http annotation. It is a plain JSON call whose request message is
// assembled from the path, the query and the body.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "skerry/grpc/rest/http_rule.h"
#include "skerry/grpc/server/json_call.h"

namespace skerry::grpc {

/// A rule with its template.
struct HttpBinding {
  HttpRule rule;
  PathTemplate path;
};

class RestCall final : public JsonCall {
 public:
  /// `binding` outlives the call.
  RestCall(const MethodDefinition& definition, const HttpBinding& binding, http::Request& request,
           const ServerOptions& options);

 private:
  Result<std::string> request_frame(std::string_view body) const override;
  Result<Text> response_text(std::string_view frame) const override;

  Result<> read_body(std::string_view body, google::protobuf::Message& message) const;

  const HttpBinding& binding_;
  const std::string path_;
  const std::string query_;
  const std::string content_type_;
};

}  // namespace skerry::grpc
