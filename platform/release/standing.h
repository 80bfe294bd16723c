// SPDX-License-Identifier: Apache-2.0
//
// Compares a host's releases with the version that an order wants.
#pragma once

#include <filesystem>

#include "platform/release/order.h"
#include "platform/release/release_status.h"

namespace skerry::platform::release {

/// `releases` is what the running platform reports. Leaves out the hosts. Blocks.
Result<Standing> standing_of(const std::filesystem::path& data, const ServiceReleases& releases, const Order& order);

}  // namespace skerry::platform::release
