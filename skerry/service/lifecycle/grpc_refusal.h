// SPDX-License-Identifier: Apache-2.0
//
// How a service answers a gRPC call that it refuses before the gRPC server sees it.
#pragma once

#include <vector>

#include "skerry/async/task.h"
#include "skerry/http/message.h"
#include "skerry/http/middleware.h"

namespace skerry::internal {

bool is_grpc_call(const http::Request& request);

/// A response without messages, which has the status in its headers.
Task<http::Response> grpc_refusal(Error error);

/// Puts the middleware of guards, the outermost first, in front of native gRPC calls.
http::Handler behind_guards(const std::vector<http::Middleware>& guards, http::Handler calls);

inline Task<http::Response> http_refusal(Error error) { co_return error; }

}  // namespace skerry::internal
