// SPDX-License-Identifier: Apache-2.0
//
// The seam for testing::signed_in. Only that function sets the reader, so in a program that does not call it, no
// request can get past an authenticator.
#pragma once

#include <atomic>

#include "skerry/auth/identity.h"
#include "skerry/http/headers.h"

namespace skerry::auth::internal {

/// Returns null for a request without a test's caller.
using TestCallerReader = IdentityPtr (*)(const http::Headers& headers);
inline std::atomic<TestCallerReader> test_caller_reader{nullptr};

}  // namespace skerry::auth::internal
