// SPDX-License-Identifier: Apache-2.0
//
// What the platform's servers take from the command line and the project file.
#pragma once

#include <memory>

#include "platform/dev/handover.h"
#include "platform/dev/platform.h"
#include "platform/supervisor/dev_settings.h"

namespace skerry::platform {

/// Without the parts that the supervisor adds. `handover` is null in a normal start.
PlatformOptions platform_options_of(const DevSettings& settings, std::shared_ptr<Terminal> terminal,
                                    PlatformTelemetry* own_telemetry, const Handover* handover);

/// For PlatformOptions::service_tls. Precondition: the identities have been issued.
Task<std::shared_ptr<net::TlsClient>> platform_identity(std::filesystem::path data);

}  // namespace skerry::platform
