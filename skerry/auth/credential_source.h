// SPDX-License-Identifier: Apache-2.0
//
// CredentialSource says where a request carries its token. The default is `Authorization: Bearer TOKEN`.
#pragma once

#include <string>

namespace skerry::auth {

struct CredentialSource {
  /// Empty to read only the cookie.
  std::string header = "authorization";
  /// The word before the token, such as "Token". If empty, "Bearer" in Authorization, and none in any other header.
  /// OpenAPI shows a scheme other than Bearer and Basic as an API key, so a generated client must supply the word too.
  std::string scheme = {};
  /// If set, this cookie is read when the header has no token. Browsers send cookies by themselves, so set it with
  /// SameSite, as http::set_cookie does, to prevent cross-site request forgery.
  std::string cookie = {};

  friend bool operator==(const CredentialSource&, const CredentialSource&) = default;
};

}  // namespace skerry::auth
