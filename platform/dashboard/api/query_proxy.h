// SPDX-License-Identifier: Apache-2.0
//
// QueryProxy is the dashboard's way to the collector's query port. It forwards requests, because the UI's scripts may
// only contact the dashboard's own origin, and it reads responses for the dashboard itself. Thread-safe.
//
//   routes.get("/api/services", query.forward_to("/api/services"));
//   Names names = co_await query.get<Names>("/api/services");
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

#include "skerry/base/json.h"
#include "skerry/http/client.h"
#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::platform::dashboard {

/// Timeout for receiving the response headers.
inline constexpr std::chrono::seconds kTraceQueryTimeout{15};
/// Limits a response that the dashboard reads itself. Forwarded responses are streamed and have no limit.
inline constexpr std::size_t kMaxQueryResponseBytes = std::size_t{64} << 20;

class QueryProxy {
 public:
  /// `client` must outlive the proxy. The query of `server` is ignored; its path, if any, is prepended to the API
  /// paths. A `token` is sent as a bearer token.
  QueryProxy(http::Client& client, http::Uri server, std::string token = {});

  /// Requests `path` (percent-encoded) with the query of `request`. Forwards nothing else, so browser cookies do not
  /// leak upstream. Fails with UNAVAILABLE if the server is unreachable and DEADLINE_EXCEEDED if it does not respond.
  /// Any response status is passed through. A stream of events or of JSON lines ends when the dashboard stops.
  Task<http::Response> pass_on(http::Request request, std::string path);
  /// Returns a handler that calls pass_on().
  http::Handler forward_to(std::string path);

  /// Returns the body for `target`, a percent-encoded path and query. Fails like pass_on(), and with the corresponding
  /// error for a status of 400 or above.
  Task<std::string> get_text(std::string target);
  /// Like get_text(), and parses the body.
  template <class T>
  Task<T> get(std::string target) {
    const std::string text = co_await get_text(std::move(target));
    co_return co_await parse_json<T>(text, {.bytes_max = kMaxQueryResponseBytes});
  }
  /// Like get_text() with another method, and with `json` as the body unless it is empty.
  Task<std::string> change(std::string method, std::string target, std::string json = {});

 private:
  Task<http::Response> send(std::string target, std::string method = "GET", std::string json = {});

  http::Client& client_;
  const http::Uri server_;
  const std::string token_;
};

}  // namespace skerry::platform::dashboard
