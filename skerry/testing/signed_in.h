// SPDX-License-Identifier: Apache-2.0
//
// A signed-in caller for a test, without keys or an identity provider. Every auth::Guard in this process accepts the
// headers in place of credentials, and still applies its policy. No other process accepts them. Link
// skerry::testing_auth, or skerry::testing_service.
//
//   const skerry::testing::TestHeaders owner = skerry::testing::signed_in({.subject = "u1", .roles = {"admin"}});
#pragma once

#include "skerry/auth/identity.h"
#include "skerry/testing/http.h"

namespace skerry::testing {

/// Returns the headers of a request from `identity`. They also work as gRPC metadata. Thread-safe.
TestHeaders signed_in(const auth::Identity& identity);

}  // namespace skerry::testing
