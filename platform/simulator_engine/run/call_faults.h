// SPDX-License-Identifier: Apache-2.0
//
// The faults that strike a single request, where a proxy would be: in front of the service that gets it.
#pragma once

#include "platform/simulator_engine/stage/stage.h"
#include "skerry/http/message.h"

namespace skerry::platform::simulator {

/// See Embedding::intercept.
Task<http::Response> intercept_call(Node& node, http::Request&& request, std::string name, const http::Handler& serve);

}  // namespace skerry::platform::simulator
