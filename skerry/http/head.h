// SPDX-License-Identifier: Apache-2.0
//
// RequestHead and ResponseHead hold everything that precedes the body, for both HTTP/1.1 and HTTP/2. Framing is not
// part of `headers`. The host is in `authority`, and the connection writes Content-Length, Transfer-Encoding and
// Connection itself, ignoring values that the caller set. A received Content-Length remains readable in `headers`.
//
//   RequestHead head{.method = "POST", .target = "/api/orders?dry_run=1", .authority = "127.0.0.1:8080"};
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"

namespace skerry::http {

enum class Version : std::uint8_t { kHttp10, kHttp11, kHttp2 };

struct RequestHead {
  std::string method = "GET";
  /// The percent-encoded path and query, as on the wire: "/users/u1?full=1". May be "*" for OPTIONS.
  std::string target = "/";
  /// Host and port, as in the Host header or :authority. Empty only for an HTTP/1.0 request without Host.
  std::string authority = {};
  /// "http" or "https". Empty if an HTTP/1.1 request does not specify it.
  std::string scheme = {};
  Headers headers = {};
  Version version = Version::kHttp11;

  /// The target without the query: "/users/u1".
  std::string_view path() const {
    const std::string_view whole = target;
    return whole.substr(0, whole.find('?'));
  }
  /// The encoded text after the first '?' ("full=1"), or empty. Parse it with skerry/http/uri.h.
  std::string_view query() const {
    const std::size_t mark = target.find('?');
    return mark == std::string::npos ? std::string_view() : std::string_view(target).substr(mark + 1);
  }

  friend bool operator==(const RequestHead&, const RequestHead&) = default;
};

struct ResponseHead {
  int status = 200;
  Headers headers = {};
  Version version = Version::kHttp11;

  friend bool operator==(const ResponseHead&, const ResponseHead&) = default;
};

/// Removes the hop-by-hop headers, which a proxy must not forward: Connection and the headers it lists, Keep-Alive,
/// Proxy-Connection, Transfer-Encoding, TE (except "trailers") and Upgrade (RFC 9110 section 7.6.1).
void remove_hop_by_hop(Headers& headers);

/// Returns the reason phrase of RFC 9110 section 15, such as "Not Found", or "Unknown".
std::string_view reason_phrase(int status);

}  // namespace skerry::http
