// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {
namespace {

Task<http::Response> response_of_rest(Next next, RequestContext* context) {
  Result<http::Response> response = co_await next(context).result();
  if (!response) co_return context->error_response(response.error());
  co_return std::move(*response);
}

}  // namespace

Task<http::Response> Next::respond(RequestContext* context) const { return response_of_rest(*this, context); }

Task<http::Response> respond_with(http::Response response) { co_return std::move(response); }

Task<http::Response> respond_with(Error error) { co_return std::move(error); }

}  // namespace skerry::platform::gateway
