// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/guarded_request.h"

#include "skerry/http/internal/error_responses.h"

namespace skerry::auth::internal {

bool has_conditions(const Policy& policy) {
  return !policy.scopes.empty() || !policy.roles.empty() || !policy.subjects.empty() || !policy.claims.empty();
}

const GuardedRequest& GuardedRequest::attach(http::Request& request, const Guard& guard) {
  request.attach(GuardedRequest(guard, request.attached<GuardedRequest>()));
  return *request.attached<GuardedRequest>();
}

Task<IdentityPtr> GuardedRequest::caller_of(const http::Request* request, bool is_required) {
  const auto* self = request->attached<GuardedRequest>();
  if (self == nullptr) {
    co_return Error::internal("no guard is in front of {}; add guard.identify()", request->route).as_server_fault();
  }
  IdentityPtr caller = co_await self->check(request, is_required);
  if (!caller) co_return std::move(caller);
  for (const GuardedRequest* outer = self->outer_; outer != nullptr; outer = outer->outer_) {
    if (!outer->has_admitted_ && has_conditions(outer->guard_->policy_)) co_await outer->check(request, true);
  }
  self->is_caller_taken_ = true;
  co_return std::move(caller);
}

std::vector<IdentityPtr> GuardedRequest::admitted(const http::Request& request) {
  std::vector<IdentityPtr> identities;
  for (const auto* one = request.attached<GuardedRequest>(); one != nullptr; one = one->outer_) {
    if (one->verified_ && one->has_admitted_) identities.push_back(**one->verified_);
  }
  return identities;
}

Task<IdentityPtr> GuardedRequest::check(const http::Request* request, bool is_required) const {
  const Guard& guard = *guard_;
  if (!verified_) verified_ = co_await guard.authenticate(Credentials::of(*request)).result();
  Result<IdentityPtr> caller = *verified_;
  if (caller && (*caller || is_required)) caller = guard.admit(*caller, request->parameters);
  has_admitted_ = caller && *caller;
  if (caller) co_return *std::move(caller);
  const bool is_rejected = request->headers.contains("authorization");
  std::string challenge = guard.authenticator_->challenge(is_rejected);
  if (caller.error().code() != Code::kUnauthenticated || challenge.empty()) co_return caller.error();
  co_return std::move(caller).error().with_detail(std::string(http::internal::kChallengeDetail), std::move(challenge));
}

}  // namespace skerry::auth::internal
