// SPDX-License-Identifier: Apache-2.0
//
// Option values and environment access that services and platform servers share. The full list of a service's options
// is in skerry/service/service_options.h.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace skerry {

/// The option value that disables a feature, in place of a URL or an address.
inline constexpr std::string_view kNone = "none";

/// kJson is described in skerry/telemetry/log.h; kEcs is the Elastic Common Schema.
enum class LogFormat : std::uint8_t { kJson, kEcs };

/// Returns an environment variable, or nullopt if it is not set.
using ReadEnvironment = std::function<std::optional<std::string>(const std::string&)>;

/// The ReadEnvironment for this process. Not safe while another thread modifies the environment.
std::optional<std::string> process_variable(const std::string& name);

}  // namespace skerry
