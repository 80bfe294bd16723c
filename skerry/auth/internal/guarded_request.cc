// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/guarded_request.h"

#include "skerry/http/internal/error_responses.h"

namespace skerry::auth::internal {

Task<IdentityPtr> GuardedRequest::caller_of(const http::Request* request, bool is_required) {
  const auto* self = request->attached<GuardedRequest>();
  if (self == nullptr) {
    co_return Error::internal("no guard is in front of {}; add guard.identify()", request->route).as_server_fault();
  }
  const Guard& guard = *self->guard_;
  if (!self->verified_) self->verified_ = co_await guard.authenticate(Credentials::of(*request)).result();
  Result<IdentityPtr> caller = *self->verified_;
  if (caller && (*caller || is_required)) caller = guard.admit(*caller, request->parameters);
  if (caller) co_return *std::move(caller);
  const bool is_rejected = request->headers.contains("authorization");
  std::string challenge = guard.authenticator_->challenge(is_rejected);
  if (caller.error().code() != Code::kUnauthenticated || challenge.empty()) co_return caller.error();
  co_return std::move(caller).error().with_detail(std::string(http::internal::kChallengeDetail), std::move(challenge));
}

}  // namespace skerry::auth::internal
