// SPDX-License-Identifier: Apache-2.0
//
// The 201 response to a request that created a resource.
#pragma once

#include <string>
#include <utility>

#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace shop {

/// Returns 201 with the body. The Location header is `folder`, such as "/api/shipments/", followed by the id.
inline skerry::Result<skerry::http::Response> created(std::string json, const std::string& folder,
                                                      const std::string& id) {
  skerry::http::Response response = skerry::http::json(std::move(json), 201);
  skerry::Result<> located = response.headers.set("location", folder + skerry::http::percent_encode(id));
  if (!located) return fail(std::move(located));
  return response;
}

}  // namespace shop
