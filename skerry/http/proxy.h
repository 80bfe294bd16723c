// SPDX-License-Identifier: Apache-2.0
//
// Forward proxy settings for http::Client. Requests for http:// URLs are sent to the proxy. For https:// URLs, the
// client opens a CONNECT tunnel, whose contents the proxy cannot read.
//
//   http::Client client({.proxies = {.https = co_await http::Proxy::parse("http://user:secret@proxy:3128"),
//                                    .direct = {".internal", "10.0.0.0/8"}}});
//   http::Client as_curl_does({.proxies = co_await http::proxies_from_environment()});
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::http {

struct Proxy {
  net::HostPort address;
  /// The value of the Proxy-Authorization header. If empty, the header is not sent.
  std::string authorization = {};

  /// Parses "http://proxy:3128" or "proxy:3128", with an optional percent-encoded "user:password@" before the host.
  /// Fails with INVALID_ARGUMENT for anything else; TLS to the proxy and SOCKS are not supported.
  static Result<Proxy> parse(std::string_view url);
};

struct ProxyOptions {
  /// The proxies for http:// and https:// requests. If unset, requests go directly to the server.
  std::optional<Proxy> http = std::nullopt;
  std::optional<Proxy> https = std::nullopt;
  /// Hosts that bypass the proxy: a domain and its subdomains ("example.org", ".example.org"), an address, or a network
  /// ("10.0.0.0/8"). Append ":port" to match only that port. "*" matches everything.
  std::vector<std::string> direct = {};

  /// Returns the proxy for a request, or null for a direct connection.
  const Proxy* choose(bool https_scheme, const Authority& server) const;
};

/// Reads http_proxy, https_proxy, all_proxy and no_proxy, in lower or upper case, as curl does. Upper-case HTTP_PROXY
/// is ignored, because a client can set it in a CGI program by sending a Proxy header. The local machine always
/// bypasses the proxy. Fails with INVALID_ARGUMENT for an invalid proxy URL.
Result<ProxyOptions> proxies_from_environment();

}  // namespace skerry::http
