// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/client/proxy_tunnel.h"

#include <array>

#include "skerry/http/http1_parser.h"

namespace skerry::http::internal {

Task<std::unique_ptr<net::Stream>> open_tunnel(std::unique_ptr<net::Stream> stream, std::string server,
                                               std::string authorization) {
  std::string request = fmt::format("CONNECT {0} HTTP/1.1\r\nhost: {0}\r\n", server);
  if (!authorization.empty()) request.append("proxy-authorization: ").append(authorization).append("\r\n");
  co_await net::write_all(*stream, request + "\r\n");
  ResponseParser parser;
  parser.expect_response_to("CONNECT");
  std::string received;
  std::array<char, 4096> buffer;
  while (true) {
    const Http1Step step = co_await parser.next(received);
    received.erase(0, step.consumed);
    if (step.event == Http1Event::kHead) break;
    const std::size_t size = co_await net::read_some(*stream, buffer);
    if (size == 0) co_return Error::unavailable("the proxy closed the connection");
    received.append(buffer.data(), size);
  }
  const int status = parser.take_head().status;
  if (status < 200 || status > 299) {
    co_return Error::unavailable("the proxy returned {} {} for CONNECT {}", status, reason_phrase(status), server)
        .as_server_fault();
  }
  // In the tunnel the client speaks first.
  if (!received.empty()) co_return Error::unavailable("the proxy sent unexpected data after its CONNECT response");
  co_return std::move(stream);
}

}  // namespace skerry::http::internal
