// SPDX-License-Identifier: Apache-2.0
//
// The part of a Route that names an upstream. Splits and mirrors name theirs with the same keys.
#pragma once

#include "platform/gateway/route.h"

namespace skerry::platform::gateway {

class Setup;

/// The host name that the server behind a Unix domain socket gets, unless it gets the client's.
inline constexpr std::string_view kSocketHost = "localhost";
inline bool is_socket_url(std::string_view url) { return url.starts_with(net::kUnixPrefix); }
/// Refuses `address`, a value of `key`, if it is a socket that cannot be used or that a remote document names.
void check_socket_address(Fields& fields, std::string_view key, std::string_view address);

/// Declares `service`, `url`, `protocol` and `upstream_tls`.
void declare_upstream(Fields& fields, Route& route);

/// Checks the service or the URL, and reduces the URL to scheme and authority.
Result<> normalize_upstream(Route& route);

/// Sets `route.tls` from its `upstream_tls`.
Result<> load_upstream_tls(Setup& setup, Route& route);

}  // namespace skerry::platform::gateway
