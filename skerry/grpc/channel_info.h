// SPDX-License-Identifier: Apache-2.0
//
// A snapshot of a channel's target, call counts and connections, as shown on a service's /debug/grpc page.
#pragma once

#include <string>
#include <vector>

#include "skerry/grpc/internal/call_record.h"
#include "skerry/http/client.h"

namespace skerry::grpc {

struct ChannelInfo {
  std::string target;
  std::vector<MethodCalls> calls;
  std::vector<http::ClientEndpoint> endpoints;
};

}  // namespace skerry::grpc
