// SPDX-License-Identifier: Apache-2.0
//
// The service token is the secret that the parts of one system share (docs/operate/security.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/internal/text.h"
#include "skerry/http/message.h"

namespace skerry::internal {

inline constexpr const char* kServiceTokenVariable = "SKERRY_SERVICE_TOKEN";

/// The token in a value of that variable; empty if the variable is unset or "none".
inline std::string service_token_in(const std::optional<std::string>& value) {
  return !value || *value == "none" ? std::string() : std::string(trim(*value, " \t\r\n"));
}

/// Whether the request comes from another machine, and asks for more than a probe or a scrape does.
inline bool is_remote_inspection(const http::Request& request) {
  if (request.path() == "/metrics" || request.path() == "/health" || request.path() == "/ready") return false;
  if (request.connection == nullptr) return true;
  const auto ip_of = [](std::string_view address) { return address.substr(0, address.rfind(':')); };
  const std::string_view peer = ip_of(request.connection->peer);
  return peer != ip_of(request.connection->local) && peer != "127.0.0.1" && peer != "[::1]";
}

}  // namespace skerry::internal
