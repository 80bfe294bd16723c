// SPDX-License-Identifier: Apache-2.0
//
// What the gateway establishes about a request before its first stage.
#pragma once

#include "platform/gateway/gateway_options.h"
#include "platform/gateway/stage/request_context.h"

namespace skerry::platform::gateway {

/// Removes `baggage`, and the sampling threshold from `tracestate`, unless the peer is trusted with that header. Call
/// it before the request's span starts, which copies both.
void screen_trace_headers(http::Request& request, const GatewayOptions& options);

/// Fills in the request id, the protocol, and the client's address and host. Removes the headers that the peer is not
/// trusted with, and those that Connection names: later, a client could use that list to remove what a stage has set.
void note_arrival(RequestContext& context, const GatewayOptions& options);

}  // namespace skerry::platform::gateway
