// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>

#include "skerry/auth/internal/openssl.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"

namespace skerry::auth::internal {
namespace {

constexpr std::size_t kSaltBytes = 24;
constexpr std::size_t kTagBytes = 16;

/// Transforms `text` in place. Encryption writes the tag, and decryption verifies it. The salt also supplies the nonce.
bool apply_gcm(bool encrypt, std::string_view secret, std::string_view purpose, const std::string& salt,
               std::string& text, std::string& tag) {
  const std::string key = hmac("SHA256", secret, salt + std::string(purpose));
  const Owned<EVP_CIPHER_CTX> cipher(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  int written = 0;
  return cipher && EVP_CipherInit(cipher.get(), EVP_aes_256_gcm(), input(key), input(salt), encrypt ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher.get(), output(text), &written, input(text), length(text)) == 1 &&
         (encrypt || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, length(tag), tag.data()) == 1) &&
         EVP_CipherFinal(cipher.get(), output(text) + written, &written) == 1 &&
         (!encrypt || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, length(tag), tag.data()) == 1);
}

}  // namespace

std::string base64url_encode(std::string_view bytes) {
  std::string text = base64_encode(bytes, false);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

std::optional<std::string> base64url_decode(std::string_view text) {
  std::string standard(text);
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  std::optional<std::string> bytes = base64_decode(standard);
  if (bytes && base64url_encode(*bytes) != text) return std::nullopt;
  return bytes;
}

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  SKERRY_CHECK(RAND_bytes(output(bytes), length(bytes)) == 1, "OpenSSL has no source of randomness");
  return bytes;
}

std::string sha256(std::string_view bytes) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SKERRY_CHECK(SHA256(input(bytes), bytes.size(), output(digest)) != nullptr, "OpenSSL cannot compute SHA-256");
  return digest;
}

std::string hmac(const char* digest, std::string_view key, std::string_view bytes) {
  std::string mac(EVP_MAX_MD_SIZE, '\0');
  std::size_t size = 0;
  const unsigned char* done = EVP_Q_mac(nullptr, "HMAC", nullptr, digest, nullptr, key.data(), key.size(), input(bytes),
                                        bytes.size(), output(mac), mac.size(), &size);
  SKERRY_CHECK(done != nullptr, "OpenSSL cannot compute an HMAC");
  mac.resize(size);
  return mac;
}

bool is_same_secret(std::string_view one, std::string_view other) {
  return one.size() == other.size() && CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
}

std::string seal(std::string_view secret, std::string_view purpose, std::string_view plain) {
  const std::string salt = random_bytes(kSaltBytes);
  std::string text(plain);
  std::string tag(kTagBytes, '\0');
  SKERRY_CHECK(apply_gcm(true, secret, purpose, salt, text, tag), "OpenSSL cannot encrypt with AES-GCM");
  return base64url_encode(salt + text + tag);
}

std::optional<std::string> unseal(std::string_view secret, std::string_view purpose, std::string_view text) {
  const std::optional<std::string> bytes = base64url_decode(text);
  if (!bytes || bytes->size() < kSaltBytes + kTagBytes) return std::nullopt;
  std::string plain = bytes->substr(kSaltBytes, bytes->size() - kSaltBytes - kTagBytes);
  std::string tag = bytes->substr(bytes->size() - kTagBytes);
  if (!apply_gcm(false, secret, purpose, bytes->substr(0, kSaltBytes), plain, tag)) return std::nullopt;
  return plain;
}

}  // namespace skerry::auth::internal
