// SPDX-License-Identifier: Apache-2.0
//
// The saga commands that `logistics` handles: ShipOrder (reply: OrderShipped) and StopShipment (reply:
// ShipmentStopped). The service also sends itself a ShipOrder for each request that it accepts.
#pragma once

#include "examples/shop/logistics/logistics_config.h"
#include "examples/shop/participant.h"

namespace shop {

/// A shipment takes the configured processing time and is checked against the countries served at that point.
void handle_logistics_commands(Participant& participant, skerry::Live<LogisticsConfig> config);

}  // namespace shop
