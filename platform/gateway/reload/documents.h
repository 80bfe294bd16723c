// SPDX-License-Identifier: Apache-2.0
//
// The two documents of a gateway's configuration: the project file's `gateway` section, and optionally a document in
// the registry, whose keys replace the section's.
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/settings.h"

namespace skerry::platform::gateway {

/// Fails if the section is missing, as in a file that is being rewritten, or if the file has an unknown one. Blocks.
Result<boost::json::value> read_gateway_section(const std::string& file, bool may_be_missing = false);

Error missing_gateway_section();

/// Like read_settings(), with the registry's `document` (or null) applied. With `migrations`, it
/// applies migrate_section() to a document that would be refused, and stores what that has changed. Blocks.
Result<GatewayOptions> read_layered_settings(boost::json::value section, const boost::json::value& document,
                                             SettingsSource source, GatewayOptions base,
                                             std::vector<std::string>* migrations = nullptr);

/// The keys whose values differ between two sections and need a restart, separated by commas.
std::string changes_that_need_a_restart(const boost::json::value& before, const boost::json::value& after);

}  // namespace skerry::platform::gateway
