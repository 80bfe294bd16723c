// SPDX-License-Identifier: Apache-2.0
//
// Server reflection lets tools such as grpcurl discover a server's services and message types. Both protocol versions
// are served: they differ only in name, and tools use either.
//
//   grpc::add_reflection(server);  // after adding all services
#pragma once

#include "skerry/grpc/server.h"

namespace skerry::grpc {

/// Adds ServerReflection from grpc.reflection.v1 and v1alpha. Responses describe the services present at request time.
void add_reflection(Server& server);

}  // namespace skerry::grpc
