// SPDX-License-Identifier: Apache-2.0
//
// Selects the HttpServerCall subclass for a request's protocol.
#pragma once

#include <memory>

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/server/call.h"

namespace skerry::grpc {

/// Whether this is a Connect request. Unary Connect calls share their content types with other protocols.
bool speaks_connect(ContentType type, const http::Request& request);

/// Creates a call from the request head, in the protocol of its content type. `definition` must outlive the call; it is
/// null for an unknown gRPC method. Precondition: the type is not Protocol::kNone.
std::shared_ptr<HttpServerCall> make_call(ContentType type, const MethodDefinition* definition, http::Request& request,
                                          const ServerOptions& options);

}  // namespace skerry::grpc
