// SPDX-License-Identifier: Apache-2.0
//
// What a guard's middleware attaches to a request, and from which a Caller is taken.
#pragma once

#include <optional>
#include <vector>

#include "skerry/auth/guard.h"

namespace skerry::auth::internal {

bool has_conditions(const Policy& policy);

/// In RouteSignature::provided once something on the route takes a Caller.
struct TakenCaller {};

class GuardedRequest {
 public:
  /// The guard must outlive the handler. The request owns the result.
  static const GuardedRequest& attach(http::Request& request, const Guard& guard);

  /// Returns the caller according to the request's innermost guard, if the outer guards with a policy admit it too.
  static Task<IdentityPtr> caller_of(const http::Request* request, bool is_required);
  /// Returns the identities that the request's guards have admitted so far, the innermost first.
  static std::vector<IdentityPtr> admitted(const http::Request& request);

  /// Asks this guard alone, which verifies the credentials at the first call. Null for an anonymous request, unless
  /// `is_required`. An UNAUTHENTICATED error carries its challenge.
  Task<IdentityPtr> check(const http::Request* request, bool is_required) const;
  /// Whether outer middleware has taken the caller, so that this guard's policy cannot wait for the handler to do so.
  bool must_check_now() const { return is_caller_taken_ && has_conditions(guard_->policy_); }

 private:
  GuardedRequest(const Guard& guard, const GuardedRequest* outer)
      : guard_(&guard), outer_(outer), is_caller_taken_(outer != nullptr && outer->is_caller_taken_) {}

  const Guard* guard_;
  const GuardedRequest* outer_;
  mutable bool is_caller_taken_;
  mutable bool has_admitted_ = false;
  mutable std::optional<Result<IdentityPtr>> verified_;
};

}  // namespace skerry::auth::internal
