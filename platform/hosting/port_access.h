// SPDX-License-Identifier: Apache-2.0
//
// The tokens and host names of the ports that operators use (docs/operate/security.md). A token has at least 16
// characters, and one that is set by its variable is required on loopback too. Against DNS rebinding, a request gets
// 403 if it comes from a page of another origin, or if its Host is not an IP address, localhost or an allowed name.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/net/address.h"

namespace skerry::platform {

inline constexpr const char* kDashboardTokenVariable = "SKERRY_DASHBOARD_TOKEN";
inline constexpr const char* kQueryTokenVariable = "SKERRY_QUERY_TOKEN";
inline constexpr const char* kAdminTokenVariable = "SKERRY_ADMIN_TOKEN";
/// In the data directories of the dashboard and of the collector.
inline constexpr const char* kTokenFile = "token";

/// Returns the token in the variable, or an empty string if it is not set. INVALID_ARGUMENT for an unfit token.
Result<std::string> token_in_variable(const char* variable);

struct PortToken {
  /// Empty if the port needs none.
  std::string token;
  /// Where the operator finds it: the name of the variable or the path of the file.
  std::string source;
};

/// Returns the token in `variable`. Without one, a port that `is_exposed` gets the token in DIRECTORY/token, which is
/// generated at the first start.
Task<PortToken> port_token(const char* variable, bool is_exposed, std::filesystem::path directory);

/// Wraps an admin listener. Probes and scrapers need no token, so only requests that change something are checked: on
/// an address other than loopback they need SKERRY_ADMIN_TOKEN, and are refused if it is not set. On loopback,
/// foreign hosts and origins are refused, except for probes and scrapes.
Result<http::Handler> guard_admin_changes(http::Handler handler, const net::Address& address);

/// Validates the values of --allowed-host, and adds the host name in `listen` ("host:port") if it has one.
Result<std::vector<std::string>> allowed_hosts_of(std::vector<std::string> given, const std::string& listen);

}  // namespace skerry::platform
