// SPDX-License-Identifier: Apache-2.0
//
// CORS settings for web pages that call services from another origin with gRPC-Web or Connect. In a Service, add the
// middleware to `app.routes()`.
//
//   routes.use(http::cors(grpc::cors_options({"https://shop.example"})));
#pragma once

#include <string>
#include <vector>

#include "skerry/http/cors.h"

namespace skerry::grpc {

/// Returns options that let these origins send the request headers of both protocols and read the status headers. For
/// custom metadata, add request keys to `allowed_headers` and response keys to `exposed_headers`.
http::CorsOptions cors_options(std::vector<std::string> origins);

}  // namespace skerry::grpc
