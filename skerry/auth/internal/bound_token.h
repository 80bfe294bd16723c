// SPDX-License-Identifier: Apache-2.0
//
// A token with a `cnf` claim (RFC 7800) is valid only together with proof of a key or a certificate.
#pragma once

#include "skerry/auth/identity.h"
#include "skerry/base/result.h"

namespace skerry::auth::internal {

/// Fails with UNAUTHENTICATED for a bound token, which a thief could otherwise use as a bearer token.
inline Result<> check_not_bound(const Claims& claims) {
  const auto member = claims.lower_bound("cnf.");
  if (!claims.contains("cnf") && (member == claims.end() || !member->first.starts_with("cnf."))) return {};
  return fail(Error::unauthenticated("the token is bound to a key or certificate; send a bearer token")
                  .with_detail("reason", "TOKEN_INVALID"));
}

}  // namespace skerry::auth::internal
