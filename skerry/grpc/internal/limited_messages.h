// SPDX-License-Identifier: Apache-2.0
//
// A gRPC stream may run for days, so the limits on a request body's size and speed do not suit it. Any client can claim
// to speak gRPC, though, so the body has to consist of messages, and the size limit applies to each of them.
#pragma once

#include <cstdint>

#include "skerry/http/body.h"

namespace skerry::grpc::internal {

/// Lifts the limits of a streamed body. Reading fails with status 400 for bytes that are not gRPC messages, and with
/// 413 for a message beyond `max_message_bytes`. Buffers nothing.
http::Body limit_each_message(http::Body body, std::uint64_t max_message_bytes);

}  // namespace skerry::grpc::internal
