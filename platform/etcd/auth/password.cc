// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/password.h"

#include "skerry/auth/internal/bcrypt.h"

namespace skerry::platform::etcd {

Result<std::string> hash_password(const std::string& password, int cost) {
  return auth::internal::hash_password(password, cost);
}

bool is_password_of(const std::string& hash, const std::string& password) {
  return auth::internal::is_password_of(hash, password);
}

}  // namespace skerry::platform::etcd
