// SPDX-License-Identifier: Apache-2.0
//
// The timeout in the headers of a gRPC or Connect call counts from its arrival, also if the call has to wait.
#pragma once

#include <chrono>

#include "skerry/http/headers.h"

namespace skerry::internal {

/// Subtracts a wait of a millisecond or more from the timeout, if there is one. Fails if nothing is left.
Result<> spend_timeout(http::Headers& headers, std::chrono::nanoseconds waited);

}  // namespace skerry::internal
