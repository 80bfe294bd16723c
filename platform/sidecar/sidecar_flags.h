// SPDX-License-Identifier: Apache-2.0
//
// Reads SidecarSettings from the command line.
#pragma once

#include "platform/project/sidecar_settings.h"
#include "skerry/base/result.h"

namespace skerry {
class Service;
}

namespace skerry::platform {

/// Declares the flags on `app`, which reports the values that do not have their flag's type, and reads them.
Result<> read_sidecar_flags(Service& app, SidecarSettings& settings);

}  // namespace skerry::platform
