// SPDX-License-Identifier: Apache-2.0
//
// Compares a host's releases with the version that a command wants.
#pragma once

#include <filesystem>

#include "platform/release/host_protocol.h"
#include "platform/release/release_status.h"

namespace skerry::platform::release {

/// `releases` is what the running platform reports. Leaves out the hosts. Blocks.
Result<HostState> host_state_of(const std::filesystem::path& data, const ServiceReleases& releases,
                                const HostCommand& command);

}  // namespace skerry::platform::release
