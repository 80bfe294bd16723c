// SPDX-License-Identifier: Apache-2.0
//
// What an endpoint's response to an event means, as Knative defines it.
// https://github.com/knative/specs/blob/main/specs/eventing/data-plane.md
#pragma once

#include "skerry/async/task.h"
#include "skerry/http/message.h"

namespace skerry::events::internal {

/// Returns a 2xx response. Fails with UNKNOWN, and any Retry-After, for a status that is worth a retry: 404, 408, 409,
/// 429 and 5xx. Fails with FAILED_PRECONDITION for any other.
Task<http::Response> expect_accepted(http::Response response);

}  // namespace skerry::events::internal
