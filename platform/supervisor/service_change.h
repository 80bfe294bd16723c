// SPDX-License-Identifier: Apache-2.0
//
// Decides what a changed entry of the project file means for a running service. Pure.
#pragma once

#include <optional>

#include "platform/child/process.h"
#include "platform/project/service_entry.h"
#include "platform/supervisor/service_status.h"

namespace skerry::platform {

/// Nullopt if nothing has changed. `given` and `wanted` are the whole environments, which also reflect `config`,
/// `env_file`, the policies and what the instances register.
std::optional<ServiceChange> change_between(const ServiceEntry& before, const Environment& given,
                                            const ServiceEntry& after, const Environment& wanted);

}  // namespace skerry::platform
