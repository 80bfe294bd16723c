// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace skerry::redis::internal {

enum class Deployment : std::uint8_t { kStandalone, kCluster, kSentinel };

}  // namespace skerry::redis::internal
