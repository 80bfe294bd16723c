// SPDX-License-Identifier: Apache-2.0
//
// Selects the HttpServerCall subclass for a request's protocol.
#pragma once

#include <memory>

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/server/call.h"

namespace skerry::grpc {

/// Whether the request is one of Connect, whose unary calls share their content types with others.
bool speaks_connect(ContentType type, const http::Request& request);

/// The call in the protocol of the request's content type, made of its head. `definition` outlives the call, and is
/// null in gRPC for a method that is not there. Precondition: the type is not Protocol::kNone.
std::shared_ptr<HttpServerCall> make_call(ContentType type, const MethodDefinition* definition, http::Request& request,
                                          const ServerOptions& options);

}  // namespace skerry::grpc
