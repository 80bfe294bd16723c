// SPDX-License-Identifier: Apache-2.0
//
// JSON to gRPC. The schema is read by server reflection through the rest of the chain, so it takes the same way to the
// service as the calls.
#pragma once

#include "platform/gateway/sections.h"

namespace skerry::platform::gateway {

/// Returns only the `json_to_grpc` part of a route's settings.
Sections transcoding_settings_of(const Sections& route);

}  // namespace skerry::platform::gateway
