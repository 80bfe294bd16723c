// SPDX-License-Identifier: Apache-2.0
//
// Spells out a CredentialSource, for reading tokens and for OpenAPI.
#pragma once

#include <vector>

#include "skerry/auth/credential_source.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/internal/security_scheme.h"

namespace skerry::auth::internal {

inline CredentialSource normalized(CredentialSource source) {
  make_lower_case(source.header);
  if (source.header == "authorization" && source.scheme.empty()) source.scheme = "Bearer";
  return source;
}

inline std::vector<http::internal::SecurityScheme> security_schemes(const CredentialSource& given) {
  const CredentialSource source = normalized(given);
  std::vector<http::internal::SecurityScheme> schemes;
  if (!source.header.empty()) schemes.push_back({.name = source.header, .word = source.scheme});
  if (!source.cookie.empty()) schemes.push_back({.name = source.cookie, .is_cookie = true});
  return schemes;
}

}  // namespace skerry::auth::internal
