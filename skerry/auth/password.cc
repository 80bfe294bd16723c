// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/password.h"

#include "skerry/async/blocking.h"
#include "skerry/auth/internal/bcrypt.h"

namespace skerry::auth {

Task<std::string> PasswordHasher::hash(std::string password) {
  const auto work = [&] { return internal::hash_password(password, cost_); };
  co_return co_await bulkhead_([&] { return blocking(work); });
}

Task<bool> PasswordHasher::verify(std::string hash, std::string password) {
  const auto work = [&] {
    if (hash.empty()) (void)internal::hash_password(password, cost_);
    return internal::is_password_of(hash, password);
  };
  co_return co_await bulkhead_([&] { return blocking(work); });
}

}  // namespace skerry::auth
