// SPDX-License-Identifier: Apache-2.0
//
// PortGuard protects a port that is meant for operators, such as the dashboard's or the collector's query port. Any web
// page that the operator visits can send requests to such a port, even on loopback: directly (cross-site requests), or
// under a name that its author points at the port's address (DNS rebinding). Thread-safe.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/http/message.h"

namespace skerry::auth::internal {

inline constexpr std::size_t kMinPortTokenBytes = 16;
inline constexpr std::size_t kMaxPortTokenBytes = 1024;

class PortGuard {
 public:
  /// An empty `token` admits everyone. `allowed_hosts` are names without a port.
  explicit PortGuard(std::string token = {}, std::vector<std::string> allowed_hosts = {});

  const std::string& token() const { return token_; }

  /// Fails with PERMISSION_DENIED unless Host is an IP address, localhost or an allowed host, and the request comes
  /// from a program, from a link, or from a page of this port or of an allowed host.
  Result<> check_site(const http::Request& request) const;
  /// Fails with UNAUTHENTICATED unless the request has the token, as a bearer token or as a Basic password.
  Result<> check_token(const http::Request& request) const;
  /// Returns a handler that makes both checks and then calls `handler`.
  http::Handler around(http::Handler handler) const;

 private:
  bool is_allowed(std::string_view host) const;

  std::string token_;
  std::vector<std::string> allowed_hosts_;
};

/// Returns the token in `file`. If there is no such file, generates a token and stores it, readable only by the owner.
/// Blocks on file I/O.
Result<std::string> load_port_token(const std::filesystem::path& file);

/// Returns `text` without a BOM and surrounding white space. Fails with INVALID_ARGUMENT, naming `source`, if that is
/// too short or cannot be sent in a header.
Result<std::string> parse_port_token(std::string_view text, std::string_view source);

}  // namespace skerry::auth::internal
