// SPDX-License-Identifier: Apache-2.0
//
// The receiving side of the PROXY protocol, versions 1 (text) and 2 (binary). A TCP load balancer sends this header at
// the start of a connection, before any TLS, to pass on the client's address. The header is not authenticated, so
// accept it only from peers that you trust.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "skerry/net/stream.h"

namespace skerry::net {

/// The maximum size of a version 2 header, including its extensions (TLVs).
inline constexpr std::size_t kMaxProxyHeaderBytes = 4096;

struct ProxyHeader {
  /// The header's length in bytes.
  std::size_t size = 0;
  /// Both are empty unless the proxy relays a TCP connection; its own health checks have none.
  std::optional<Address> source = std::nullopt;
  std::optional<Address> destination = std::nullopt;
};

/// Parses the header at the start of `bytes`, skipping its extensions. Returns nullopt if it is incomplete, and fails
/// with INVALID_ARGUMENT if it is missing, malformed or too large.
Result<std::optional<ProxyHeader>> parse_proxy_header(std::string_view bytes);

/// Wraps an accepted connection that must start with a PROXY header. The first reads consume the header, so a timeout
/// on them covers it; afterwards the stream reports the addresses in the header. Reads fail if the header is invalid.
std::unique_ptr<Stream> accept_proxied(std::unique_ptr<Stream> stream);

}  // namespace skerry::net
