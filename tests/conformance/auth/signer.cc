// SPDX-License-Identifier: Apache-2.0
//
// Reads a PEM private key or a secret from standard input, and prints a token and the key's JWKS for PyJWT to verify.
#include <iostream>
#include <iterator>

#include "skerry/auth/jwt.h"

int main(int argc, char** argv) {
  namespace auth = skerry::auth;
  if (argc != 2) return 2;
  const std::string_view algorithm = argv[1];
  const std::string text(std::istreambuf_iterator<char>(std::cin), {});
  const auth::Key key =
      (algorithm.starts_with("HS") ? auth::Key::from_secret(text, algorithm) : auth::Key::from_pem(text, algorithm))
          .value();
  const std::string token =
      auth::sign_jwt(key, {.subject = "user-1"}, {.issuer = "skerry", .audience = "shop"}).value();
  fmt::print("{}\n{}\n", token, auth::Key::to_jwks({key}));
}
