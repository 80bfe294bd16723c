// SPDX-License-Identifier: Apache-2.0
//
// What the gateway establishes about a request before its first stage.
#pragma once

#include "platform/gateway/chain/request_context.h"
#include "platform/gateway/gateway_options.h"

namespace skerry::platform::gateway {

/// Fills in the request id, the protocol and the client's address. Also removes the headers that Connection names:
/// later, a client could use that list to remove headers that a stage has set.
void note_arrival(RequestContext& context, const GatewayOptions& options);

}  // namespace skerry::platform::gateway
