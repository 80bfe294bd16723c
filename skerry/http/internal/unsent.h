// SPDX-License-Identifier: Apache-2.0
//
// Distinguishes a request that timed out waiting for a connection from one that timed out at the server. The mark is
// separate from is_retry_safe() because a timeout may cover several requests: only a caller whose with_timeout() covers
// exactly one request may conclude that nothing was sent.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/error.h"
#include "skerry/http/http_error.h"

namespace skerry::http::internal {

inline constexpr std::string_view kUnsent = "unsent";

inline Error mark_cancelled_unsent(Error error) {
  return std::move(error).with_detail(std::string(kRetryDetail), std::string(kUnsent));
}

/// Whether a deadline or a cancellation ended the request before the request had a connection.
inline bool was_cancelled_unsent(const Error& error) { return error.detail(kRetryDetail) == kUnsent; }

}  // namespace skerry::http::internal
