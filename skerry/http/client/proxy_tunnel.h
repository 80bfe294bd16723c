// SPDX-License-Identifier: Apache-2.0
//
// Opens a CONNECT tunnel through a forward proxy.
#pragma once

#include <memory>
#include <string>

#include "skerry/async/task.h"
#include "skerry/net/stream.h"

namespace skerry::http::internal {

/// Asks the proxy on `stream` for a tunnel to `server` ("host:port"). Fails with UNAVAILABLE if the proxy refuses.
Task<std::unique_ptr<net::Stream>> open_tunnel(std::unique_ptr<net::Stream> stream, std::string server,
                                               std::string authorization);

}  // namespace skerry::http::internal
