// SPDX-License-Identifier: Apache-2.0
//
// Unix domain sockets as upstreams, in a `url` or in `addresses`.
#pragma once

#include <string_view>

#include "platform/settings/fields.h"
#include "skerry/net/address.h"

namespace skerry::platform::gateway {

/// The host name that the server behind a Unix domain socket gets, unless it gets the client's.
inline constexpr std::string_view kSocketHost = "localhost";
inline bool is_socket_url(std::string_view url) { return url.starts_with(net::kUnixPrefix); }
/// Refuses `address`, a value of `key`, if it is a socket that cannot be used or that a remote document names.
void check_socket_address(Fields& fields, std::string_view key, std::string_view address);

}  // namespace skerry::platform::gateway
