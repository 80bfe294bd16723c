// SPDX-License-Identifier: Apache-2.0
//
// Formats the response of /debug/grpc.
#pragma once

#include <string>
#include <vector>

#include "skerry/grpc/channel_info.h"

namespace skerry::internal {

/// {"served":[{"method":"/shop.UserService/GetUser","started":3,"succeeded":2,"failed":1}, ...],
/// "channels":[{"target":"user","calls":[...],"endpoints":[{"address":"127.0.0.1:7001","worker":0,"connections":1,
/// "in_flight":0,"waiting":0}, ...]}]}. An endpoint that cannot be reached has a "failure" too.
std::string calls_json(const std::vector<grpc::MethodCalls>& served, const std::vector<grpc::ChannelInfo>& channels);

}  // namespace skerry::internal
