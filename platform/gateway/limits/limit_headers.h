// SPDX-License-Identifier: Apache-2.0
//
// The response headers that tell a client its allowance, as in the IETF draft "RateLimit header fields for HTTP":
//
//   RateLimit-Policy: "rate-address";q=100;w=60
//   RateLimit: "rate-address";r=42;t=35
#pragma once

#include <span>

#include "platform/gateway/limits/limit.h"

namespace skerry::platform::gateway {

/// Adds to what a later stage or the upstream has set. Sets Retry-After if a charge was refused.
void add_limit_headers(http::Headers& headers, std::span<const LimitCharge> charges, LimitHeaders style);

}  // namespace skerry::platform::gateway
