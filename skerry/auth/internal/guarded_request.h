// SPDX-License-Identifier: Apache-2.0
//
// What a guard's middleware attaches to a request, and from which a Caller is taken.
#pragma once

#include <optional>

#include "skerry/auth/guard.h"

namespace skerry::auth::internal {

class GuardedRequest {
 public:
  /// The guard must outlive the handler.
  explicit GuardedRequest(const Guard& guard) : guard_(&guard) {}

  /// Returns the caller according to the request's innermost guard, which verifies the credentials at the first call.
  /// Null for an anonymous request, unless `is_required`. An UNAUTHENTICATED error carries its challenge.
  static Task<IdentityPtr> caller_of(const http::Request* request, bool is_required);

 private:
  const Guard* guard_;
  mutable std::optional<Result<IdentityPtr>> verified_;
};

}  // namespace skerry::auth::internal
