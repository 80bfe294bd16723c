// SPDX-License-Identifier: Apache-2.0
//
// KeyRing encrypts the secrets in a document before the document reaches the registry, and decrypts them in the
// service. An encrypted secret is the text ENC(v1.KEY.DATA), which may stand anywhere in a string of any format. The
// cipher is AES-256-GCM. The first key encrypts and every key decrypts, so keys can be rotated.
//
//   Result<config::KeyRing> keys = config::KeyRing::parse(config::KeyRing::generate_key());
//   Result<std::string> secret = keys->encrypt("hunter2");
//   Result<std::string> plain = keys->decrypt("password=" + *secret);  // "password=hunter2"
//
// A service reads the key file whenever it decrypts, and tries a document again if its key was missing. So a new key
// needs no restart.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::config {

/// How every encrypted secret begins.
inline constexpr std::string_view kSecretStart = "ENC(v1.";

/// Returns whether `text` contains an encrypted secret.
inline bool has_secret(std::string_view text) { return text.contains(kSecretStart); }

/// Immutable and thread-safe. No error quotes a key or a secret.
class KeyRing {
 public:
  /// Returns 32 random bytes in Base64.
  static std::string generate_key();
  /// Reads keys that are separated by line breaks or commas. A line may end with a # comment.
  static Result<KeyRing> parse(std::string_view text);
  /// Reads `file`, or else the file in SKERRY_SECRET_KEY_FILE, or else the keys in SKERRY_SECRET_KEYS. Without any of
  /// these, the ring is empty. Blocks.
  static Result<KeyRing> load(std::filesystem::path file = {});

  bool empty() const { return keys_.empty(); }

  /// Returns the encrypted form of `plain`, which must be UTF-8. FAILED_PRECONDITION if the ring is empty.
  Result<std::string> encrypt(std::string_view plain) const;
  /// Replaces each secret with its plain text, escaped if `document` is JSON, and appends the plain texts to
  /// `revealed`. Errors: FAILED_PRECONDITION if a key is missing, INVALID_ARGUMENT if a secret has been altered.
  Result<std::string> decrypt(std::string_view document, std::vector<std::string>* revealed = nullptr) const;
  /// Encrypts with the first key each secret that uses another key. Reuses the secrets of `previous`, so that doing it
  /// again gives the same text. Fails like decrypt().
  Result<std::string> reencrypt(std::string_view document, std::string_view previous = {}) const;
  /// Replaces ${secret:VARIABLE} and ${secret:file:PATH} with the encrypted value of the variable or the file, which is
  /// relative to `folder`. Reuses the secrets of `previous`, so that an unchanged document stays the same. Blocks.
  Result<std::string> encrypt_references(std::string_view document, const std::filesystem::path& folder,
                                         std::string_view previous = {}) const;

 private:
  struct Key {
    std::string id;
    std::string bytes;
  };
  class Reuse;
  Result<std::string> open(std::string_view secret) const;
  bool uses_first_key(std::string_view secret) const;

  std::vector<Key> keys_;
};

}  // namespace skerry::config
