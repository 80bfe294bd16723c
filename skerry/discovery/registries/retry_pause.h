// SPDX-License-Identifier: Apache-2.0
//
// How long the clients of a registry wait after a failure.
#pragma once

#include <algorithm>
#include <chrono>

#include "skerry/http/response_error.h"
#include "skerry/resilience/backoff.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::discovery {

/// A longer Retry-After would leave the instances out of date for too long.
inline constexpr std::chrono::seconds kMaxAskedPause{60};

/// Adds the Retry-After of the response, if it has one, to the error.
inline Error with_asked_pause(const http::Headers& response, Error error) {
  const auto pause = http::internal::wanted_pause(response);
  return pause ? retry_after(*pause, std::move(error)) : std::move(error);
}

/// The next step of the backoff, on top of what the server has asked for.
inline std::chrono::nanoseconds pause_after(const Error& error, Backoff& backoff) {
  const std::chrono::nanoseconds asked = retry_after(error).value_or(std::chrono::nanoseconds::zero());
  return std::min<std::chrono::nanoseconds>(asked, kMaxAskedPause) + backoff.next();
}

}  // namespace skerry::discovery
