// SPDX-License-Identifier: Apache-2.0
//
// Key signs and verifies tokens with RS256/384/512, PS256/384/512, ES256/384/512, EdDSA (Ed25519) or HS256/384/512. The
// key's type decides which algorithms it accepts, so a token cannot have a public key used as an HMAC secret.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

struct evp_pkey_st;

namespace skerry::auth {

/// The maximum number of keys in a JWKS document.
inline constexpr std::size_t kMaxJwksKeys = 100;

/// Immutable and thread-safe. The factories fail with INVALID_ARGUMENT, also for a weak key: RSA needs 2048 to 8192
/// bits, and a secret needs at least as many bits as its algorithm's name says.
class Key {
 public:
  /// Creates a private key or a secret. RSA can take a second, so call it through blocking(). The key is lost when the
  /// process ends. For a key that lasts, pass from_pem() what `openssl genpkey -algorithm EC -pkeyopt
  /// ec_paramgen_curve:P-256` writes.
  static Result<Key> generate(std::string_view algorithm = "ES256");
  /// Reads a public key or an unencrypted private key. A non-empty `algorithm` restricts the key to it.
  static Result<Key> from_pem(std::string_view pem, std::string_view algorithm = {});
  static Result<Key> from_secret(std::string secret, std::string_view algorithm = {});

  /// Reads the public signature keys of a JWKS document (RFC 7517). Skips all others, and fails if none is left.
  static Result<std::vector<Key>> from_jwks(std::string_view json);
  /// Writes the public parts of the keys, and omits secrets.
  static std::string to_jwks(const std::vector<Key>& keys);

  /// The `kid` from a JWKS, or the fingerprint of a private key. Empty for other keys, which match any `kid`.
  const std::string& id() const { return id_; }
  /// The algorithm that sign() uses.
  std::string_view algorithm() const;
  bool supports(std::string_view algorithm) const;

  /// Both fail with FAILED_PRECONDITION for a public key.
  Result<std::string> sign(std::string_view message) const;
  Result<std::string> private_pem() const;
  bool verify(std::string_view algorithm, std::string_view message, std::string_view signature) const;

 private:
  Key() = default;
  static Result<Key> adopt(evp_pkey_st* pair, std::string_view algorithm, bool is_private);

  std::shared_ptr<evp_pkey_st> pair_;
  std::string secret_;
  /// "RSA", "oct", or the name of a curve.
  std::string_view family_;
  std::string only_algorithm_;
  std::string id_;
  bool is_private_ = false;
};

bool is_supported_algorithm(std::string_view name);

}  // namespace skerry::auth
