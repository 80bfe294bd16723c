// SPDX-License-Identifier: Apache-2.0
//
// The WebSocket opening handshake (RFC 6455 section 4) for server and client, as pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/message.h"
#include "skerry/http/websocket.h"
#include "skerry/http/websocket/deflate.h"

namespace skerry::http::internal {

/// The parameters negotiated in the opening handshake.
struct WebSocketAgreement {
  std::string protocol = {};
  std::optional<DeflateTerms> deflate = std::nullopt;
};

/// Negotiates on the server side. Rejects a request with 400, 403 or 426.
Result<WebSocketAgreement> read_opening(const Request& request, const WebSocketServerOptions& options);
/// Returns the headers of the 101 response.
Headers answer_opening(const Request& request, const WebSocketAgreement& agreement);

/// The client's Sec-WebSocket-Key, and the Sec-WebSocket-Accept that proves the server understood it.
std::string random_opening_key();
std::string accept_key(std::string_view key);

/// Adds the WebSocket upgrade headers to a request.
Result<> add_opening(Headers& headers, std::string_view key, const WebSocketClientOptions& options);
/// Parses the handshake response. Fails with its status's error, or UNAVAILABLE for a mismatched 101.
Result<WebSocketAgreement> read_answer(const ResponseHead& answer, std::string_view key,
                                       const WebSocketClientOptions& options);

}  // namespace skerry::http::internal
