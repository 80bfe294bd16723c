// SPDX-License-Identifier: Apache-2.0
//
// Serves GET /openapi.json by fetching and merging the documents of the routed services.
#pragma once

#include "platform/gateway/route_table.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {

bool asks_for_openapi(const http::Request& request);

/// Returns null unless GatewayOptions::openapi is set. The table must outlive the stage, which always responds.
Result<StagePtr> make_openapi_stage(Setup& setup, const RouteTable& table);

}  // namespace skerry::platform::gateway
