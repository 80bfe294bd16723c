// SPDX-License-Identifier: Apache-2.0
//
// CORS middleware controls which other origins may call this service from a browser
// (https://fetch.spec.whatwg.org/#http-cors-protocol). Without it, no cross-origin page can read a response, which is
// right for most services.
//
//   api.use(http::cors({.origins = {"https://shop.example"}}));
//
// Add it before authentication middleware, because a preflight request carries no credentials.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "skerry/http/middleware.h"

namespace skerry::http {

struct CorsOptions {
  /// Allowed origins, such as "https://shop.example", with the port unless it is the default. "*" allows any origin,
  /// for public resources, and "https://*.shop.example" every subdomain of shop.example.
  std::vector<std::string> origins;
  /// In this list and the next two, "*" stands for every name, also with `credentials`.
  std::vector<std::string> methods = {"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"};
  /// Request headers that a page may set, in addition to the CORS-safelisted ones.
  std::vector<std::string> allowed_headers = {"authorization", "content-type"};
  /// Response headers that a page may read, in addition to the CORS-safelisted ones.
  std::vector<std::string> exposed_headers = {};
  /// Allows the browser to send cookies. Cannot be combined with the origin "*".
  bool credentials = false;
  /// How long a browser may cache a preflight response.
  std::chrono::seconds max_age{600};
};

/// Preconditions: the options contain only characters that are valid in headers, and do not combine "*" with
/// `credentials`.
Middleware cors(const CorsOptions& options);

}  // namespace skerry::http
