// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/request_context.h"

#include "platform/gateway/headers/header_spelling.h"
#include "skerry/grpc/status.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/client_error.h"

namespace skerry::platform::gateway {

std::string_view RequestContext::client_scheme() const {
  const std::optional<std::string_view> told =
      from_trusted_proxy ? request.headers.get("x-forwarded-proto") : std::nullopt;
  const bool is_secure = told ? told->starts_with("https") : request.connection && request.connection->tls;
  return is_secure ? "https" : "http";
}

std::optional<std::string_view> RequestContext::header(std::string_view name) const {
  if (reads_as_header(name, "host")) return request.authority;
  if (const std::optional<std::string_view> value = request.headers.get(name)) return value;
  for (const http::Headers::Field field : request.headers) {
    if (reads_as_header(field.name, name)) return field.value;
  }
  return std::nullopt;
}

http::Response RequestContext::error_response(const Error& error) {
  if (error.has_private_message()) return error_response(http::internal::error_for_client(error).caused_by(error));
  last_error = error;
  error_status = http::status_of(error);
  if (!expects_grpc_status()) return http::error_response(error);
  // A missing route is UNIMPLEMENTED, which is also how gRPC interprets 404.
  const Code code = error_status == 404 || error_status == 405 ? Code::kUnimplemented : error.code();
  http::Response response(200);
  response.headers.add_validated("content-type", is_grpc ? "application/grpc" : grpc_web_type);
  http::Headers& fields = is_grpc ? response.trailers : response.headers;
  fields.add_validated("grpc-status", grpc::status_text(code));
  fields.add_validated("grpc-message", grpc::encode_status_message(error.message()));
  return response;
}

std::shared_ptr<RequestContext> RequestContext::fork() const {
  auto copy = std::make_shared<RequestContext>();
  copy->configuration = configuration;
  static_cast<http::RequestHead&>(copy->request) = static_cast<const http::RequestHead&>(request);
  copy->request.parameters = request.parameters;
  copy->request.connection = request.connection;
  copy->route = route;
  copy->client_address = client_address;
  copy->request_id = request_id;
  copy->identity = identity;
  copy->original_target = original_target;
  copy->sticky_key = sticky_key;
  copy->is_grpc = is_grpc;
  copy->from_trusted_proxy = from_trusted_proxy;
  copy->header_edits = header_edits;
  return copy;
}

}  // namespace skerry::platform::gateway
