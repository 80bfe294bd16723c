// SPDX-License-Identifier: Apache-2.0
//
// Uses the input as a token, a token's header, signed claims, a JWKS and a sealed cookie. Nothing may pass without the
// key, and every identity must survive the identity headers.
#include <cstdint>

#include "skerry/auth/identity_headers.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/jwt.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace auth = skerry::auth;
  static const auth::Key kKey = *auth::Key::generate("HS256");
  static const std::string kToken = *auth::sign_claims(kKey, R"({"sub":"u","exp":7e9})");
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  SKERRY_CHECK(!auth::verify_jwt(text, {kKey}, {}), "a token needs the key");
  SKERRY_CHECK(!auth::internal::unseal("secret", "purpose", text), "a cookie needs the secret");
  const std::string changed = auth::internal::base64url_encode(text) + kToken.substr(kToken.find('.'));
  SKERRY_CHECK(changed == kToken || !auth::verify_jwt(changed, {kKey}, {}), "the header is signed");
  if (const auto identity = auth::verify_jwt(*auth::sign_claims(kKey, text), {kKey}, {})) {
    skerry::http::Headers headers;
    auth::add_identity_headers(headers, **identity, {"sub"});
    for (const auto field : headers) SKERRY_CHECK(skerry::http::is_valid_field_value(field.value), "headers are valid");
    const auth::Identity read = auth::read_identity_headers(headers);
    SKERRY_CHECK(read.subject == (*identity)->subject && read.scopes == (*identity)->scopes, "an identity round-trips");
  }
  if (const auto keys = auth::Key::from_jwks(text)) {
    SKERRY_CHECK(!auth::verify_jwt(kToken, *keys, {}), "a public key is not a secret");
    SKERRY_CHECK(auth::Key::from_jwks(auth::Key::to_jwks(*keys)).has_value(), "keys round-trip");
  }
  return 0;
}
