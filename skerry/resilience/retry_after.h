// SPDX-License-Identifier: Apache-2.0
//
// The retry-after hint: an error detail with which a target tells the caller when to retry. The hint travels with the
// error over gRPC, and retry() (skerry/resilience/retry.h) waits at least that long.
//
//   co_return retry_after(2s, Error::resource_exhausted("the queue is full"));
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "skerry/base/error.h"

namespace skerry {

/// The key of the detail. The value is in seconds, like HTTP's Retry-After (RFC 9110 section 10.2.3), but may be
/// fractional.
inline constexpr std::string_view kRetryAfterDetail = "retry_after";
/// Longer hints are clamped to this value.
inline constexpr std::chrono::hours kMaxRetryAfter{1};

/// Returns `error` with a hint to retry after `delay`.
Error retry_after(std::chrono::nanoseconds delay, Error error);
/// Returns the error's hint, or nullopt if the hint is missing or malformed.
std::optional<std::chrono::nanoseconds> retry_after(const Error& error);

}  // namespace skerry
