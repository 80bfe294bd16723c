// SPDX-License-Identifier: Apache-2.0
//
// Counts the bytes of a response body as they are sent, for access logs.
#pragma once

#include <cstdint>
#include <memory>

#include "skerry/http/message.h"

namespace skerry::http::internal {

/// Adds the body's size to `*bytes`. A streamed response keeps the pointer until it is destroyed.
void count_body(Response& response, std::shared_ptr<std::uint64_t> bytes);

}  // namespace skerry::http::internal
