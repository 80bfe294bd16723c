// SPDX-License-Identifier: Apache-2.0
//
// The saga commands that `inventory` handles: ReserveStock (reply: StockReserved) and ReleaseStock (reply:
// StockReleased). A saga's reservation is confirmed immediately. It does not need to expire, because the saga releases
// it if the order fails.
#pragma once

#include "examples/shop/participant.h"
#include "examples/shop/service_config.h"

namespace shop {

/// A reservation takes the configured processing time.
void handle_inventory_commands(Participant& participant, skerry::Live<ServiceConfig> config);

}  // namespace shop
