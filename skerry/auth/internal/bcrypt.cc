// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/bcrypt.h"

#include <crypt.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "skerry/auth/internal/crypto.h"

namespace skerry::auth::internal {
namespace {

bool fits_bcrypt(const std::string& password) {
  return password.size() <= kMaxPasswordBytes && !password.contains('\0');
}

// Returns empty if the setting is invalid. `crypt_data` is too large for a stack of unknown size.
std::string crypt(const std::string& password, const std::string& setting) {
  auto data = std::make_unique<crypt_data>();
  const char* hash = crypt_r(password.c_str(), setting.c_str(), data.get());
  // A leading '*' means that the setting was rejected.
  std::string text = hash != nullptr && *hash != '*' ? hash : "";
  explicit_bzero(data.get(), sizeof(crypt_data));
  return text;
}

}  // namespace

Result<std::string> hash_password(const std::string& password, int cost) {
  if (!fits_bcrypt(password)) {
    return fail(
        Error::invalid_argument("invalid password: it must have at most {} bytes and no NUL byte", kMaxPasswordBytes));
  }
  std::array<char, CRYPT_GENSALT_OUTPUT_SIZE> setting{};
  // With no random bytes supplied, the salt comes from the OS.
  if (crypt_gensalt_rn("$2b$", static_cast<unsigned long>(std::clamp(cost, kMinBcryptCost, kMaxBcryptCost)), nullptr, 0,
                       setting.data(), setting.size()) == nullptr) {
    return fail(system_error(errno, "cannot generate a password salt"));
  }
  std::string hash = crypt(password, setting.data());
  if (hash.empty()) return fail(Error::internal("cannot hash the password: libcrypt does not support bcrypt"));
  return hash;
}

bool is_password_of(const std::string& hash, const std::string& password) {
  if (hash.empty() || !fits_bcrypt(password)) return false;
  return is_same_secret(crypt(password, hash), hash);
}

}  // namespace skerry::auth::internal
