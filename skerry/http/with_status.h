// SPDX-License-Identifier: Apache-2.0
//
// Results of typed handlers with a status other than 200, or with headers. Unlike a Response, they keep their schema in
// the OpenAPI document. A handler with several outcomes returns a std::variant of these and at most one plain result.
//
//   app.post("/notes", [](http::FromJson<Note> note) -> Task<http::Created<Note>> {
//     co_return {*note, fmt::format("/notes/{}", note->id)};
//   });
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "skerry/http/typed.h"

namespace skerry::http {

/// Sends `value` as JSON with the status. A `location` that is not a valid header value fails the request with 500.
template <int kStatus, class T = void>
struct WithStatus {
  static_assert(kStatus != 204 && kStatus != 205 && kStatus != 304, "this status has no content: leave out the type");

  WithStatus(T content, std::string url = {}) : value(std::move(content)), location(std::move(url)) {}

  T value;
  /// The Location header, unless empty.
  std::string location;
  Headers headers;
};

/// Sends no content.
template <int kStatus>
struct WithStatus<kStatus, void> {
  std::string location = {};
  Headers headers = {};
};

template <class T = void>
using Created = WithStatus<201, T>;
template <class T = void>
using Accepted = WithStatus<202, T>;

namespace internal {

Result<Response> with_result_headers(Response response, std::string_view location, const Headers& headers);

template <int kStatus, class T>
  requires(kStatus >= 200 && kStatus <= 599 && (std::is_void_v<T> || JsonContent<T>))
struct StatusResult<WithStatus<kStatus, T>> {
  static void describe(RouteSignature& signature) { note_result<T>(signature, kStatus); }
  static Result<Response> respond(const WithStatus<kStatus, T>& result) {
    if constexpr (std::is_void_v<T>) {
      return with_result_headers(Response(kStatus), result.location, result.headers);
    } else {
      return with_result_headers(http::json(result.value, kStatus), result.location, result.headers);
    }
  }
};

template <class... R>
  requires(!JsonContent<std::variant<R...>> && ((HasStatus<R> || JsonContent<R>) && ...))
struct StatusResult<std::variant<R...>> {
  static void describe(RouteSignature& signature) { (note_result<R>(signature), ...); }
  static Result<Response> respond(const std::variant<R...>& result) {
    const auto respond_with = []<class One>(const One& one) -> Result<Response> {
      if constexpr (HasStatus<One>) {
        return StatusResult<One>::respond(one);
      } else {
        return http::json(one);
      }
    };
    return std::visit(respond_with, result);
  }
};

}  // namespace internal
}  // namespace skerry::http
