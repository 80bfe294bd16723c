// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/json_client.h"

#include "skerry/http/client/named_request.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"

namespace skerry::http::internal {

Task<Response> exchange_json(Client& client, std::string method, std::string uri, std::string json) {
  Request request = co_await request_to(std::move(method), uri, std::move(json));
  request.headers.add_validated("accept", "application/json");
  if (!request.body.bytes().empty()) request.headers.add_validated("content-type", "application/json");
  Response response = co_await send_named(client, std::move(request));
  co_return co_await error_for_status(std::move(response));
}

Task<std::string> read_json_answer(Response& response, std::size_t max_bytes) {
  const std::string type = media_type_of(response.headers);
  if (!is_json(type))
    co_return Error::internal("expected a JSON response, got {}", type.empty() ? "no Content-Type" : type)
        .as_server_fault();
  Result<std::string> text = co_await response.body.read_all(max_bytes).result();
  if (text) co_return *std::move(text);
  // Unmarked, a 413 would say that the request of the handler's own client is too large.
  co_return std::move(text).error().as_server_fault();
}

Error unfit_answer(Error error) {
  return Error::internal("the JSON response does not match the expected type: {}", error.message())
      .caused_by(std::move(error))
      .as_server_fault();
}

}  // namespace skerry::http::internal
