// SPDX-License-Identifier: Apache-2.0
//
// Counts the bytes of a body as they pass, for access logs and traffic metrics.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "skerry/http/message.h"

namespace skerry::http::internal {

/// Receives the size of each chunk. A streamed body keeps the function until it is destroyed.
using CountBytes = std::function<void(std::size_t)>;

void count_body(Body& body, CountBytes count);
void count_body(Response& response, CountBytes count);
/// Adds the body's size to `*bytes`.
void count_body(Response& response, std::shared_ptr<std::uint64_t> bytes);

/// How much of a request's body has reached the route so far, whoever has read it. Routes that replay responses have
/// it.
struct ReceivedBody {
  std::shared_ptr<const std::uint64_t> bytes;
};
/// Attaches a ReceivedBody for the request's current body.
void count_received_body(Request& request);

}  // namespace skerry::http::internal
