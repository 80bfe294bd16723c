// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/protocols.h"

#include "skerry/async/internal/recycled.h"
#include "skerry/grpc/server/connect_call.h"
#include "skerry/grpc/server/grpc_web_call.h"
#include "skerry/grpc/server/json_call.h"

namespace skerry::grpc {

bool speaks_connect(ContentType type, const http::Request& request) {
  if (type.protocol != Protocol::kMessage) return type.protocol == Protocol::kConnect;
  return type.format == MessageFormat::kProto || request.headers.contains(kConnectVersionField);
}

std::shared_ptr<HttpServerCall> make_call(ContentType type, const MethodDefinition* definition, http::Request& request,
                                          const ServerOptions& options) {
  if (type.protocol == Protocol::kGrpc) {
    const Method method = definition != nullptr ? definition->method : Method{};
    return skerry::internal::make_recycled<GrpcCall>(method, request, options);
  }
  if (type.protocol == Protocol::kConnect) {
    return std::make_shared<ConnectStreamCall>(*definition, type, request, options);
  }
  if (speaks_connect(type, request)) return std::make_shared<ConnectUnaryCall>(*definition, type, request, options);
  if (type.protocol == Protocol::kMessage) return std::make_shared<JsonCall>(*definition, request, options);
  return std::make_shared<GrpcWebCall>(*definition, type, request, options);
}

}  // namespace skerry::grpc
