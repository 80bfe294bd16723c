// SPDX-License-Identifier: Apache-2.0
//
// Serializes HTTP/1.1 heads, chunks and trailers into an output buffer, without I/O. Only these functions write
// framing: they ignore Host, Content-Length, Transfer-Encoding, Connection and Keep-Alive in the message's headers and
// derive them from the other arguments.
//
//   co_await write_response_head(output, head, {.body = {Http1Body::Kind::kLength, 5}});
//   output.append("hello");
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/http/head.h"

namespace skerry::http {

/// How the receiver finds the end of the body.
struct Http1Body {
  enum class Kind : std::uint8_t {
    kNone,        ///< No body and no framing header: GET, 204, 304.
    kLength,      ///< Content-Length.
    kChunked,     ///< Transfer-Encoding: chunked. Not for HTTP/1.0 receivers.
    kUntilClose,  ///< The connection closes: for HTTP/1.0 responses of unknown length.
  };
  Kind kind = Kind::kNone;
  std::uint64_t length = 0;
};

struct Http1RequestOptions {
  Http1Body body = {};
  /// Whether "Expect: 100-continue" is sent.
  bool expect_continue = false;
  /// Whether "Connection: upgrade" is sent to accompany an Upgrade header.
  bool upgrade = false;
  /// Whether the receiver is a proxy, which needs the target in absolute form (RFC 9112 section 3.2.2).
  bool to_proxy = false;
  /// The Proxy-Authorization value. Omitted if empty.
  std::string_view proxy_authorization = {};
};

struct Http1ResponseOptions {
  Http1Body body = {};
  /// Whether the connection stays open after this response.
  bool keep_alive = true;
  /// Whether the receiver uses HTTP/1.0 and needs an explicit keep-alive.
  bool to_http10 = false;
  /// The Date value (RFC 9110 section 6.6.1). Omitted if empty or if the headers already have a Date.
  std::string_view date = {};
};

/// Appends the request line and headers. Fails with INVALID_ARGUMENT, appending nothing, if the method is not a token,
/// the target or authority has an invalid character, or the authority is empty.
Result<> write_request_head(std::string& output, const RequestHead& head, const Http1RequestOptions& options);

/// Appends the status line and headers. Fails with INVALID_ARGUMENT, appending nothing, for a status outside 200 to
/// 599.
Result<> write_response_head(std::string& output, const ResponseHead& head, const Http1ResponseOptions& options);

/// Appends a 101 response, after which the connection uses the protocol in the Upgrade header.
void write_switching_protocols(std::string& output, const Headers& headers);

/// Appends an interim response, such as 103 Early Hints. Precondition: the status is 102 to 199.
void write_interim_response(std::string& output, const ResponseHead& head);

/// Appends "100 Continue".
void write_continue(std::string& output);

/// Appends one chunk; nothing for empty data, since an empty chunk would end the body.
void write_chunk(std::string& output, std::string_view data);

/// Appends the end of a chunked body. Only writes trailers that are listed in `announced` (the Trailer header's value)
/// and are not forbidden, because receivers need not accept others.
void write_last_chunk(std::string& output, const Headers& trailers = {}, std::string_view announced = {});

/// Formats a Date header value: "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110 section 5.6.7).
std::string http_date(std::int64_t seconds_since_1970);

}  // namespace skerry::http
