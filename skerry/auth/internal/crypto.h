// SPDX-License-Identifier: Apache-2.0
//
// The encodings and symmetric cryptography that credentials are made of. All functions are thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::auth::internal {

inline constexpr std::size_t kSecretBytes = 32;

/// RFC 4648 section 5, without padding.
std::string base64url_encode(std::string_view bytes);
/// Accepts only what base64url_encode produces, so that a token has a single spelling.
std::optional<std::string> base64url_decode(std::string_view text);

/// Cryptographically secure, unlike skerry/base/ids.h.
std::string random_bytes(std::size_t count = kSecretBytes);
std::string sha256(std::string_view bytes);
/// `digest` is a name such as "SHA256".
std::string hmac(const char* digest, std::string_view key, std::string_view bytes);
/// Compares in constant time.
bool is_same_secret(std::string_view one, std::string_view other);

/// Encrypts and authenticates with AES-256-GCM, and returns base64url. Each message has its own derived key, so there
/// is no limit on the number of messages per secret.
std::string seal(std::string_view secret, std::string_view purpose, std::string_view plain);
/// Returns nullopt unless `text` was sealed with the same secret and purpose.
std::optional<std::string> unseal(std::string_view secret, std::string_view purpose, std::string_view text);

}  // namespace skerry::auth::internal
