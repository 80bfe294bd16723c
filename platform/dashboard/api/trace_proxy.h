// SPDX-License-Identifier: Apache-2.0
//
// TraceProxy forwards requests to a server that implements Jaeger's query API and streams the responses back without
// buffering. It is needed because the UI's scripts may only contact the dashboard's own origin.
//
//   TraceProxy proxy(client, *http::Uri::parse("http://127.0.0.1:16686"));
//   co_return co_await proxy.pass_on(std::move(request), "/api/services");
#pragma once

#include <chrono>
#include <string>

#include "skerry/http/client.h"
#include "skerry/http/message.h"
#include "skerry/http/uri.h"

namespace skerry::platform::dashboard {

/// Timeout for receiving the response headers.
inline constexpr std::chrono::seconds kTraceQueryTimeout{15};

class TraceProxy {
 public:
  /// `client` must outlive the proxy. The query of `server` is ignored; its path, if any, is prepended to the API
  /// paths.
  TraceProxy(http::Client& client, http::Uri server);

  /// Requests `path` (percent-encoded) with the query of `request`. Forwards nothing else, so browser cookies do not
  /// leak upstream. Fails with UNAVAILABLE if the server is unreachable and DEADLINE_EXCEEDED if it does not respond.
  /// Any response status is passed through.
  Task<http::Response> pass_on(http::Request request, std::string path);

 private:
  http::Client& client_;
  const http::Uri server_;
};

}  // namespace skerry::platform::dashboard
