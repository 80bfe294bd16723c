// SPDX-License-Identifier: Apache-2.0
//
// The saga commands that `payment` handles: ChargePayment (reply: PaymentCharged) and RefundPayment (reply:
// PaymentRefunded).
#pragma once

#include "examples/shop/participant.h"
#include "examples/shop/service_config.h"

namespace shop {

/// A charge takes the configured processing time.
void handle_payment_commands(Participant& participant, skerry::Live<ServiceConfig> config);

}  // namespace shop
