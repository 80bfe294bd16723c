// SPDX-License-Identifier: Apache-2.0
//
// Describes another gRPC server as an OpenAPI 3 document, by server reflection. Each method appears as
// `POST /pkg.Service/Method`, the form that Transcoder accepts. Link skerry::grpc_services.
#pragma once

#include <string>

#include "skerry/http/message.h"

namespace skerry::grpc {

/// `upstream` delivers a gRPC request to the server. Fails with the server's error.
Task<std::string> read_remote_openapi(http::Handler upstream);

}  // namespace skerry::grpc
