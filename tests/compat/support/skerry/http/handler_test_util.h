// SPDX-License-Identifier: Apache-2.0
//
// Requests to routes without a server between, for tests.
#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/runtime.h"
#include "skerry/http/routes.h"

namespace skerry::http::testing {

using FieldList = std::initializer_list<std::pair<std::string_view, std::string_view>>;

inline Request make_request(std::string method, std::string target, FieldList fields = {}, Body body = {}) {
  RequestHead head{.method = std::move(method), .target = std::move(target), .authority = "localhost"};
  for (const auto& [name, value] : fields) EXPECT_TRUE(head.headers.add(name, value));
  return Request(std::move(head), std::move(body));
}

/// What the client would get. A body that streams is read: it is complete in the answer.
inline Response ask(const Routes& routes, Request request) {
  Runtime runtime({.workers = 1});
  Result<Response> response = runtime.run([&]() -> Task<Response> {
    Result<Response> handled = co_await routes.handle(std::move(request)).result();
    if (!handled) co_return error_response(handled.error());
    if (!handled->body.is_complete()) handled->body = Body(co_await handled->body.read_all(64 << 20));
    co_return *std::move(handled);
  });
  EXPECT_TRUE(response) << response.error().to_string();
  return response ? *std::move(response) : Response(0);
}

inline Response ask(const Routes& routes, std::string method, std::string target, FieldList fields = {}) {
  return ask(routes, make_request(std::move(method), std::move(target), fields));
}

inline std::string header(const Response& response, std::string_view name) {
  return std::string(response.headers.get(name).value_or("(none)"));
}

}  // namespace skerry::http::testing
