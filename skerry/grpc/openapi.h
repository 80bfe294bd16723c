// SPDX-License-Identifier: Apache-2.0
//
// Generates an OpenAPI 3 document (https://spec.openapis.org/oas/v3.0.3) for a server's JSON API. Each method appears
// under the REST routes of its google.api.http annotation, or under "/pkg.Service/Method" if it has none, with its
// message types and .proto comments. Other routes are listed by path.
#pragma once

#include <string>

#include "skerry/grpc/server.h"
#include "skerry/http/routes.h"

namespace skerry::grpc {

/// Adds GET /openapi.json, unless that route already exists. The document describes the server's methods and the routes
/// registered at the first request. `title` names the service. `routes` and `server` must outlive the requests.
void add_openapi(http::Routes& routes, Server& server, std::string title);

}  // namespace skerry::grpc
