// SPDX-License-Identifier: Apache-2.0
//
// Which ports of a system ask for its service token, and how each service gets it (docs/operate/security.md).
// The token is in no server's stored data, so that data also opens without it.
#pragma once

#include <optional>
#include <string>

#include "platform/supervisor/dev_settings.h"

namespace skerry::platform {

/// Sets `options.service_token`, and refuses settings that leave an embedded server open despite it. Stores nothing.
/// In an upgrade, `running` is the token that the services have, or empty if they have none. Blocks.
Result<DevSettings> with_service_token(Result<DevSettings> settings, const std::optional<std::string>& running);

/// The "NAME:PASSWORD" that the embedded registry asks for. Empty if it is open or not used.
std::string embedded_registry_login(const DevSettings& settings);
/// The same for the password of the embedded broker.
std::string embedded_broker_password(const DevSettings& settings);

/// Adds the credentials for those of the platform's servers that the service's environment names.
void add_credentials(Environment& environment, const DevSettings& settings, const Endpoints& endpoints);

}  // namespace skerry::platform
