// SPDX-License-Identifier: Apache-2.0
//
// Reads the `gateway` section of a project file. docs/reference/gateway-keys.md lists its keys.
#pragma once

#include <boost/json/fwd.hpp>

#include <string>
#include <vector>

#include "platform/gateway/gateway_options.h"

namespace skerry::platform::gateway {

struct SettingsSource {
  /// The directory that relative paths start from.
  std::string folder = {};
  /// The section's keys whose values must not refer to local files or environment variables.
  std::vector<std::string> remote_keys = {};
  /// Receives settings that are valid but probably mistakes. May be null.
  std::vector<std::string>* warnings = nullptr;
};

/// Applies `section`, a result of config::parse_yaml_as_strings(), to `base`. Fails with INVALID_ARGUMENT, naming the
/// key. Gateway::make() checks what spans several keys. Blocks while it reads referenced files.
Result<GatewayOptions> read_settings(const boost::json::value& section, const SettingsSource& source,
                                     GatewayOptions base = {});

/// Records all mistakes of the section in its document, also those that RouteTable finds. Blocks.
void check_section(const SettingValue& section);

/// Records the mistakes that only building the stages finds. Under References::kDeferred it loads no files, and leaves
/// out the routes with a reference. Precondition: check_section() found none. Call it in a task with Telemetry. Blocks.
void check_stages(const SettingValue& section);

/// The section's keys that a running gateway cannot change.
std::vector<std::string> keys_that_need_a_restart();

/// The reference of all keys, in Markdown.
std::string settings_reference();

}  // namespace skerry::platform::gateway
