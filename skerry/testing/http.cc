// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/http.h"

#include <stdexcept>

#include "skerry/async/runtime.h"

namespace skerry::testing {

http::Request make_request(std::string method, std::string target, const TestHeaders& headers, http::Body body) {
  http::RequestHead head{.method = std::move(method), .target = std::move(target), .authority = "localhost"};
  for (const auto& [name, value] : headers) {
    const Result<> added = head.headers.add(name, value);
    if (!added) throw std::invalid_argument("make_request failed: " + added.error().to_string());
  }
  return http::Request(std::move(head), std::move(body));
}

Task<http::Response> call_handler(http::Handler handler, http::Request request) {
  Result<http::Response> response = co_await handler(std::move(request)).result();
  if (!response) co_return http::error_response(response.error());
  if (!response->body.is_complete()) {
    response->body = http::Body(co_await response->body.read_all(kMaxStreamedResponseBytes));
  }
  co_return *std::move(response);
}

http::Response send_request(const http::Routes& routes, http::Request request) {
  const auto handler = [&](http::Request&& routed) { return routes.handle(std::move(routed)); };
  Runtime runtime({.workers = 1});
  Result<http::Response> response =
      runtime.run([&]() -> Task<http::Response> { co_return co_await call_handler(handler, std::move(request)); });
  if (!response) throw std::runtime_error("send_request failed: " + response.error().to_string());
  return *std::move(response);
}

http::Response send_request(const http::Routes& routes, std::string method, std::string target,
                            const TestHeaders& headers) {
  return send_request(routes, make_request(std::move(method), std::move(target), headers));
}

std::string header(const http::Response& response, std::string_view name) {
  return std::string(response.headers.get(name).value_or("(none)"));
}

}  // namespace skerry::testing
