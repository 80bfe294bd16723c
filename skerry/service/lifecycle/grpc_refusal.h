// SPDX-License-Identifier: Apache-2.0
//
// How a service answers a gRPC call that it refuses before the gRPC server sees it.
#pragma once

#include "skerry/async/task.h"
#include "skerry/http/message.h"

namespace skerry::internal {

bool is_grpc_call(const http::Request& request);

/// A response without messages, which has the status in its headers.
Task<http::Response> grpc_refusal(Error error);

}  // namespace skerry::internal
