// SPDX-License-Identifier: Apache-2.0
//
// Converts a browser's gRPC-Web calls for a server that speaks only gRPC. The messages pass unread.
#pragma once

#include "platform/gateway/route.h"

namespace skerry::platform::gateway {

bool converts_grpc_web(const Route& route);

}  // namespace skerry::platform::gateway
