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

/// What both ends know when a WebSocket is open.
struct WebSocketAgreement {
  std::string protocol = {};
  std::optional<DeflateTerms> deflate = std::nullopt;
};

/// What a server agrees to. 400, 403 or 426 for a request that it refuses.
Result<WebSocketAgreement> read_opening(const Request& request, const WebSocketServerOptions& options);
/// The head of the 101 that says so.
Headers answer_opening(const Request& request, const WebSocketAgreement& agreement);

/// A key that a client sends, and the server's answer to it, which shows that it knows what it is asked for.
std::string random_opening_key();
std::string accept_key(std::string_view key);

/// Adds to a request's headers what asks for a WebSocket.
Result<> add_opening(Headers& headers, std::string_view key, const WebSocketClientOptions& options);
/// What a client learns from the answer. The error of its status, or UNAVAILABLE for a 101 that does not fit.
Result<WebSocketAgreement> read_answer(const ResponseHead& answer, std::string_view key,
                                       const WebSocketClientOptions& options);

}  // namespace skerry::http::internal
