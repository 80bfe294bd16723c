// SPDX-License-Identifier: Apache-2.0
//
// The service token is the secret that the parts of one system share (docs/operate/security.md).
#pragma once

#include <optional>
#include <string>

#include "skerry/base/internal/text.h"

namespace skerry::internal {

inline constexpr const char* kServiceTokenVariable = "SKERRY_SERVICE_TOKEN";

/// The token in a value of that variable; empty if the variable is unset or "none".
inline std::string service_token_in(const std::optional<std::string>& value) {
  return !value || *value == "none" ? std::string() : std::string(trim(*value, " \t\r\n"));
}

}  // namespace skerry::internal
