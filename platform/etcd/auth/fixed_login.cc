// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/fixed_login.h"

#include "platform/etcd/auth/secret.h"
#include "platform/etcd/protocol/errors.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::etcd {

FixedLogin::FixedLogin(std::string_view login) : token_(hex_encode(skerry::auth::internal::sha256(login))) {}

Result<std::string> FixedLogin::authenticate(const std::string& user, const std::string& password) const {
  if (!is_same_secret(FixedLogin(user + ":" + password).token_, token_)) return fail(errors::auth_failed());
  return token_;
}

Result<> FixedLogin::admit(std::string_view method, std::string_view token) const {
  const bool is_open = method == "/etcdserverpb.Auth/Authenticate" || method == "/etcdserverpb.Cluster/MemberList" ||
                       method == "/etcdserverpb.Maintenance/Status" || method.starts_with("/grpc.health.v1.Health/");
  if (is_open || is_same_secret(token, token_)) return {};
  return fail(token.empty() ? errors::user_name_empty() : errors::invalid_auth_token());
}

}  // namespace skerry::platform::etcd
