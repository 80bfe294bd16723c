// SPDX-License-Identifier: Apache-2.0
//
// Serves the three kinds of streaming call over HTTP. The method runs while the response body is being sent.
#pragma once

#include <memory>

#include "skerry/grpc/dispatcher.h"
#include "skerry/grpc/server/call.h"
#include "skerry/http/message.h"

namespace skerry::grpc {

/// A response that streams the method's messages and ends with its status.
http::Response stream_response(std::shared_ptr<const Dispatcher> dispatcher, Dispatcher::Entry entry,
                               std::shared_ptr<HttpServerCall> call, http::Body body);

}  // namespace skerry::grpc
