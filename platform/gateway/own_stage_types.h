// SPDX-License-Identifier: Apache-2.0
//
// The stages that a user's program has added (skerry/gateway/program.h).
#pragma once

#include <vector>

#include "skerry/gateway/program.h"

namespace skerry::platform::gateway {

/// In GatewayOptions::settings.
struct OwnStageTypes {
  std::vector<skerry::gateway::internal::StageType> types;
};

}  // namespace skerry::platform::gateway
