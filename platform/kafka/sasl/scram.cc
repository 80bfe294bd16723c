// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/sasl/scram.h"

#include <openssl/evp.h>

#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/openssl.h"
#include "skerry/base/check.h"

namespace skerry::platform::kafka::sasl {
namespace {

using auth::internal::input;
using auth::internal::length;
using auth::internal::output;

const EVP_MD* algorithm_of(Scram mechanism) { return mechanism == Scram::kSha256 ? EVP_sha256() : EVP_sha512(); }

}  // namespace

std::string_view name_of(Scram mechanism) { return mechanism == Scram::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512"; }

std::size_t digest_bytes(Scram mechanism) { return static_cast<std::size_t>(EVP_MD_get_size(algorithm_of(mechanism))); }

std::string digest(Scram mechanism, std::string_view bytes) {
  std::string out(digest_bytes(mechanism), '\0');
  const int done = EVP_Digest(bytes.data(), bytes.size(), output(out), nullptr, algorithm_of(mechanism), nullptr);
  SKERRY_CHECK(done == 1, "OpenSSL cannot compute a digest");
  return out;
}

std::string hmac(Scram mechanism, std::string_view key, std::string_view bytes) {
  return auth::internal::hmac(EVP_MD_get0_name(algorithm_of(mechanism)), key, bytes);
}

std::string salt_password(Scram mechanism, std::string_view password, std::string_view salt, std::int32_t iterations) {
  std::string out(digest_bytes(mechanism), '\0');
  // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the length is passed too
  const int done = PKCS5_PBKDF2_HMAC(password.data(), length(password), input(salt), length(salt), iterations,
                                     algorithm_of(mechanism), length(out), output(out));
  SKERRY_CHECK(done == 1, "OpenSSL cannot compute PBKDF2");
  return out;
}

std::string exclusive_or(std::string one, std::string_view other) {
  for (std::size_t i = 0; i < one.size(); ++i) one[i] = static_cast<char>(one[i] ^ other[i]);
  return one;
}

Credential credential_from(Scram mechanism, std::string_view salted_password, std::string salt,
                           std::int32_t iterations) {
  return {.mechanism = mechanism,
          .iterations = iterations,
          .salt = std::move(salt),
          .stored_key = digest(mechanism, hmac(mechanism, salted_password, "Client Key")),
          .server_key = hmac(mechanism, salted_password, "Server Key")};
}

Credential credential_for(Scram mechanism, std::string_view password) {
  const std::string salt = auth::internal::random_bytes(kSaltBytes);
  return credential_from(mechanism, salt_password(mechanism, password, salt, kMinIterations), salt, kMinIterations);
}

bool matches_password(const Credential& credential, std::string_view password) {
  const std::string salted = salt_password(credential.mechanism, password, credential.salt, credential.iterations);
  const Credential given = credential_from(credential.mechanism, salted, credential.salt, credential.iterations);
  return auth::internal::is_same_secret(given.stored_key, credential.stored_key);
}

}  // namespace skerry::platform::kafka::sasl
