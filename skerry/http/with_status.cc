// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/with_status.h"

namespace skerry::http::internal {

Result<Response> with_result_headers(Response response, std::string_view location, const Headers& headers) {
  if (headers.contains("content-type")) response.headers.remove("content-type");
  for (const auto [name, value] : headers) response.headers.add_validated(name, value);
  if (!location.empty() && !response.headers.set("location", location)) {
    return fail(Error::internal("the handler's location has a control character; percent-encode it").as_server_fault());
  }
  return response;
}

}  // namespace skerry::http::internal
