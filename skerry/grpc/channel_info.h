// SPDX-License-Identifier: Apache-2.0
//
// What a channel is and does, for those who look into the process: /debug/grpc of a service.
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
