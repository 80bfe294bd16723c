// SPDX-License-Identifier: Apache-2.0
//
// Calls HTTP routes or a handler in memory, without a server or a socket. Routing and middleware run as usual, but
// what the server adds does not: its limits, timeouts, telemetry, headers and protocol upgrades. Works with any test
// framework.
//
//   http::Response response = skerry::testing::send_request(routes, "GET", "/users/7", {{"accept", "text/plain"}});
//   std::string type = skerry::testing::header(response, "content-type");
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/http/routes.h"

namespace skerry::testing {

/// The size limit for a streamed response body.
inline constexpr std::size_t kMaxStreamedResponseBytes = 64 << 20;

/// Does not own its texts, so use it only as a parameter type.
using HeaderList = std::initializer_list<std::pair<std::string_view, std::string_view>>;

/// Header names and values. It owns them, so a function may return it.
class TestHeaders {
 public:
  using value_type = std::pair<std::string, std::string>;

  TestHeaders() = default;
  TestHeaders(HeaderList headers) : headers_(headers.begin(), headers.end()) {}

  /// Returns a copy with one more header.
  TestHeaders with(std::string name, std::string value) const {
    TestHeaders longer = *this;
    longer.headers_.emplace_back(std::move(name), std::move(value));
    return longer;
  }

  const value_type* begin() const { return headers_.data(); }
  const value_type* end() const { return begin() + size(); }
  std::size_t size() const { return headers_.size(); }

 private:
  std::vector<value_type> headers_;
};

/// Builds a request for the host "localhost". `target` is the path and query. Request::connection is null. Throws
/// std::invalid_argument if a header is invalid.
http::Request make_request(std::string method, std::string target, const TestHeaders& headers = {},
                           http::Body body = {});

/// Runs the handler in the calling task, with that task's deadline and cancellation. As in a server, a handler's error
/// becomes an error response. A streamed body is read to its end, so `body.bytes()` returns all of it; its trailers are
/// discarded. Fails if that stream fails or exceeds kMaxStreamedResponseBytes. A panic propagates to the caller.
Task<http::Response> call_handler(http::Handler handler, http::Request request);

/// The blocking form of call_handler, for use outside a task. Each call runs on a new runtime with one worker. Throws
/// std::runtime_error if call_handler fails.
http::Response send_request(const http::Routes& routes, http::Request request);
http::Response send_request(const http::Routes& routes, std::string method, std::string target,
                            const TestHeaders& headers = {});

/// Returns the value of a response header, or "(none)" if it is absent, so that a failed comparison is readable.
std::string header(const http::Response& response, std::string_view name);

}  // namespace skerry::testing
