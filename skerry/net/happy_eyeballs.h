// SPDX-License-Identifier: Apache-2.0
//
// Happy Eyeballs (RFC 8305): connects to whichever of a host's addresses responds first. An unreachable IPv6 address
// costs 250 ms instead of a full timeout. net::connect does this automatically for host names.
//
//   std::unique_ptr<net::Stream> stream = co_await net::connect_any(co_await net::resolve({"example.org", 443}));
#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "skerry/net/stream.h"

namespace skerry::net {

/// The delay before the next connection attempt starts in parallel (RFC 8305 section 5).
inline constexpr std::chrono::milliseconds kConnectAttemptDelay{250};

/// Returns the addresses in connection order (RFC 8305 section 4). Families alternate, starting with the family of the
/// first address. The order within each family is preserved.
std::vector<Address> interleave_families(const std::vector<Address>& addresses);

/// Connects to one of the addresses. The next attempt starts when one fails or after kConnectAttemptDelay. The first
/// success cancels the other attempts. Fails with UNAVAILABLE if the list is empty, or with the last error if all
/// attempts fail. There is no timeout other than the caller's deadline.
Task<std::unique_ptr<Stream>> connect_any(std::vector<Address> addresses);

}  // namespace skerry::net
