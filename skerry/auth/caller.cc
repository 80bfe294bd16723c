// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/caller.h"

#include "skerry/auth/internal/guarded_request.h"

namespace skerry::auth {

Task<Caller> Caller::take(http::Request& request) {
  co_return Caller(co_await internal::GuardedRequest::caller_of(&request, true));
}

Task<std::optional<Caller>> Caller::take_optional(http::Request& request) {
  IdentityPtr identity = co_await internal::GuardedRequest::caller_of(&request, false);
  if (!identity) co_return std::nullopt;
  co_return Caller(std::move(identity));
}

void Caller::describe_route(http::internal::RouteSignature& signature, bool is_required) {
  if (signature.authentications.empty()) {
    signature.refusals.emplace_back("auth::Caller needs a guard; add guard.identify() or guard.middleware() before it");
    return;
  }
  signature.provided.emplace_back(typeid(internal::TakenCaller));
  for (auto& guard : signature.authentications) {
    if (!guard.has_policy && &guard != &signature.authentications.back()) continue;
    guard.is_read = true;
    if (is_required) guard.is_required = true;
  }
}

}  // namespace skerry::auth
