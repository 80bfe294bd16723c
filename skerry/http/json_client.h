// SPDX-License-Identifier: Apache-2.0
//
// HTTP calls that send and receive described structs as JSON (skerry/base/json.h).
//
//   Book book = co_await http::get_json<Book>(client, "http://library/books/1");
//   Book added = co_await http::post_json<Book>(client, "http://library/books", Book{.title = "Dubliners"});
//   co_await http::send_json(client, "PATCH", "http://library/books/1", change);  // discards the response body
//
// A status of 400 or above becomes the corresponding Error (skerry/http/response_error.h), so a service's error
// propagates to its caller. A Service hides an outside host's error from its client. A response that
// does not parse as T is INTERNAL, because the caller is not at fault.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "skerry/http/client.h"
#include "skerry/http/response_error.h"
#include "skerry/http/typed.h"

namespace skerry::http {

namespace internal {

/// Sends a request that accepts JSON, with `json` as the body unless it is empty.
Task<Response> exchange_json(Client& client, std::string method, std::string uri, std::string json);
/// Returns the response body if its content type is JSON.
Task<std::string> read_json_answer(Response& response, std::size_t max_bytes);
Error unfit_answer(Error error);

template <class T>
Task<T> json_answer(Task<Response> answer) {
  Response response = co_await std::move(answer);
  if constexpr (!std::is_void_v<T>) {
    co_return co_await read_json<T>(response);
  }
}

}  // namespace internal

/// Parses a response of type application/json or any +json type. Fails with INTERNAL if the body is not a valid T.
/// Prefer it to parse_json, whose error would reach your own client as a 400 that quotes the body.
template <class T>
Task<T> read_json(Response& response, std::size_t max_bytes = kMaxBoundBodyBytes) {
  const std::string text = co_await internal::read_json_answer(response, max_bytes);
  Result<T> content = parse_json<T>(text);
  if (!content) co_return internal::unfit_answer(std::move(content).error());
  co_return *std::move(content);
}

/// Sends a GET request and parses the response as a T.
template <class T>
Task<T> get_json(Client& client, std::string uri) {
  return internal::json_answer<T>(internal::exchange_json(client, "GET", std::move(uri), {}));
}

/// Sends `content` and parses the response as a T. If T is void, the response body is ignored.
template <class T = void, JsonContent C>
SKERRY_COPIES_ARGUMENTS Task<T> send_json(Client& client, std::string method, std::string uri, const C& content) {
  return internal::json_answer<T>(internal::exchange_json(client, std::move(method), std::move(uri), to_json(content)));
}
template <class T = void, JsonContent C>
SKERRY_COPIES_ARGUMENTS Task<T> post_json(Client& client, std::string uri, const C& content) {
  return send_json<T>(client, "POST", std::move(uri), content);
}

}  // namespace skerry::http
