// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/remote_openapi.h"

#include <boost/json/value.hpp>

#include <utility>

#include "skerry/base/json.h"
#include "skerry/grpc/rest/json_schema.h"
#include "skerry/grpc/transcoding/remote_schema.h"

namespace skerry::grpc {
namespace {

/// A stream of messages is a JSON array.
boost::json::object remote_content(JsonSchemas& schemas, const google::protobuf::Message& prototype, bool streams) {
  using boost::json::object;
  boost::json::value schema = schemas.of_message(*prototype.GetDescriptor());
  if (streams) schema = object{{"type", "array"}, {"items", std::move(schema)}};
  return {{"content", object{{"application/json", object{{"schema", std::move(schema)}}}}}};
}

std::string remote_document(const RemoteSchema& schema) {
  using boost::json::object;
  JsonSchemas schemas{Comments()};
  object paths;
  for (const auto& [path, definition] : schema.methods()) {
    const MethodKind kind = definition.method.kind;
    const bool both = kind == MethodKind::kBidirectional;
    object response = remote_content(schemas, *definition.response, both || kind == MethodKind::kServerStream);
    response["description"] = "OK";
    object operation;
    operation["requestBody"] = remote_content(schemas, *definition.request, both || kind == MethodKind::kClientStream);
    operation["responses"].emplace_object()["200"] = std::move(response);
    paths[path].emplace_object()["post"] = std::move(operation);
  }
  return json_text(object{{"openapi", "3.0.3"},
                          {"info", object{{"title", "gRPC"}, {"version", "1"}}},
                          {"paths", std::move(paths)},
                          {"components", object{{"schemas", std::move(schemas).take()}}}});
}

}  // namespace

Task<std::string> read_remote_openapi(http::Handler upstream) {
  const std::shared_ptr<const RemoteSchema> schema = co_await RemoteSchema::fetch(std::move(upstream));
  co_return remote_document(*schema);
}

}  // namespace skerry::grpc
