// SPDX-License-Identifier: Apache-2.0
//
// The credentials and key derivation of SCRAM (RFC 5802) with SHA-256 and SHA-512. As in Kafka, names and passwords are
// used as they are, without SASLprep.
//
//   Credential credential = credential_for(Scram::kSha512, "secret");
//   bool is_right = matches_password(credential, "secret");
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace skerry::platform::kafka::sasl {

/// With the numbers of Kafka's protocol.
enum class Scram : std::int8_t { kSha256 = 1, kSha512 = 2 };
inline constexpr std::array kScrams = {Scram::kSha256, Scram::kSha512};

/// Kafka's bounds.
inline constexpr std::int32_t kMinIterations = 4096;
inline constexpr std::int32_t kMaxIterations = 16384;
inline constexpr std::size_t kMaxUserNameBytes = 255;
inline constexpr std::size_t kMaxSaltBytes = 128;
/// The size of the salts that the broker makes.
inline constexpr std::size_t kSaltBytes = 24;

/// What the broker knows of a password. It verifies a login, but cannot be used to log in.
struct Credential {
  Scram mechanism = Scram::kSha256;
  std::int32_t iterations = kMinIterations;
  std::string salt = {};
  std::string stored_key = {};
  std::string server_key = {};
  friend bool operator==(const Credential&, const Credential&) = default;
};

/// "SCRAM-SHA-256" or "SCRAM-SHA-512".
std::string_view name_of(Scram mechanism);
std::size_t digest_bytes(Scram mechanism);
/// H, HMAC and Hi of the RFC. Hi takes milliseconds.
std::string digest(Scram mechanism, std::string_view bytes);
std::string hmac(Scram mechanism, std::string_view key, std::string_view bytes);
std::string salt_password(Scram mechanism, std::string_view password, std::string_view salt, std::int32_t iterations);
/// Precondition: equal sizes.
std::string exclusive_or(std::string one, std::string_view other);

Credential credential_from(Scram mechanism, std::string_view salted_password, std::string salt,
                           std::int32_t iterations);
/// With a random salt. Slow, like matches_password.
Credential credential_for(Scram mechanism, std::string_view password);
bool matches_password(const Credential& credential, std::string_view password);

}  // namespace skerry::platform::kafka::sasl
