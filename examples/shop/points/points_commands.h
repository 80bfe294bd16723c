// SPDX-License-Identifier: Apache-2.0
//
// The saga commands that `points` handles: GrantPoints (reply: PointsGranted) and RevokePoints (reply: PointsRevoked).
// The service also sends itself a GrantPoints for each request that it accepts.
#pragma once

#include "examples/shop/participant.h"
#include "examples/shop/points/points_config.h"

namespace shop {

/// A grant takes the configured processing time.
void handle_points_commands(Participant& participant, skerry::Live<PointsConfig> config);

}  // namespace shop
