// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/services.h"
#include "platform/etcd/protocol/errors.h"

namespace skerry::platform::etcd {
namespace {

using etcdserverpb::AuthRoleGetRequest;
using etcdserverpb::AuthRoleGetResponse;
using etcdserverpb::AuthRoleListResponse;
using etcdserverpb::AuthStatusResponse;
using etcdserverpb::AuthUserGetRequest;
using etcdserverpb::AuthUserGetResponse;
using etcdserverpb::AuthUserListResponse;
using storage::AuthCommand;
using storage::Caller;

// Read operations and their access checks. Each takes the state and the caller.

Result<AuthStatusResponse> auth_status(const AuthStore& auth, const Caller& caller) {
  if (auto allowed = auth.check_root(caller); !allowed) return fail(std::move(allowed));
  AuthStatusResponse response;
  response.set_enabled(auth.enabled());
  response.set_authrevision(auth.revision());
  return response;
}

// Users may read their own record.
Result<AuthUserGetResponse> user_get(const AuthStore& auth, const Caller& caller, const AuthUserGetRequest& request) {
  auto allowed = auth.check_root(caller);
  if (!allowed && request.name() != caller.user()) return fail(std::move(allowed));
  const storage::AuthUser* user = auth.find_user(request.name());
  if (user == nullptr) return fail(errors::user_not_found());
  AuthUserGetResponse response;
  *response.mutable_roles() = user->roles();
  return response;
}

Result<AuthUserListResponse> user_list(const AuthStore& auth, const Caller& caller) {
  if (auto allowed = auth.check_root(caller); !allowed) return fail(std::move(allowed));
  AuthUserListResponse response;
  const storage::AuthState state = auth.state();
  for (const auto& user : state.users()) response.add_users(user.name());
  return response;
}

// Users may read their own roles.
Result<AuthRoleGetResponse> role_get(const AuthStore& auth, const Caller& caller, const AuthRoleGetRequest& request) {
  if (auto allowed = auth.check_root(caller); !allowed) {
    const storage::AuthUser* user = auth.find_user(caller.user());
    if (user == nullptr || !has_role(*user, request.role())) return fail(std::move(allowed));
  }
  const storage::AuthRole* role = auth.find_role(request.role());
  if (role == nullptr) return fail(errors::role_not_found());
  AuthRoleGetResponse response;
  *response.mutable_perm() = role->permissions();
  return response;
}

Result<AuthRoleListResponse> role_list(const AuthStore& auth, const Caller& caller) {
  if (auto allowed = auth.check_root(caller); !allowed) return fail(std::move(allowed));
  AuthRoleListResponse response;
  const storage::AuthState state = auth.state();
  for (const auto& role : state.roles()) response.add_roles(role.name());
  return response;
}

class AuthService final : public etcdserverpb::Auth {
 public:
  explicit AuthService(Engine& engine) : engine_(engine) {}

  Task<AuthStatusResponse> AuthStatus(etcdserverpb::AuthStatusRequest) override { return read(auth_status); }
  Task<AuthUserGetResponse> UserGet(AuthUserGetRequest request) override {
    return read([request](const auto&... state) { return user_get(state..., request); });
  }
  Task<AuthUserListResponse> UserList(etcdserverpb::AuthUserListRequest) override { return read(user_list); }
  Task<AuthRoleGetResponse> RoleGet(AuthRoleGetRequest request) override {
    return read([request](const auto&... state) { return role_get(state..., request); });
  }
  Task<AuthRoleListResponse> RoleList(etcdserverpb::AuthRoleListRequest) override { return read(role_list); }

  Task<etcdserverpb::AuthenticateResponse> Authenticate(etcdserverpb::AuthenticateRequest request) override {
    etcdserverpb::AuthenticateResponse response;
    response.set_token(co_await engine_.authenticate(request.name(), request.password()));
    *response.mutable_header() = engine_.header();
    co_return std::move(response);
  }

  Task<etcdserverpb::AuthEnableResponse> AuthEnable(etcdserverpb::AuthEnableRequest request) override {
    return change<etcdserverpb::AuthEnableResponse>(request, &AuthCommand::mutable_enable);
  }
  Task<etcdserverpb::AuthDisableResponse> AuthDisable(etcdserverpb::AuthDisableRequest request) override {
    return change<etcdserverpb::AuthDisableResponse>(request, &AuthCommand::mutable_disable);
  }
  Task<etcdserverpb::AuthUserAddResponse> UserAdd(etcdserverpb::AuthUserAddRequest request) override {
    return change<etcdserverpb::AuthUserAddResponse>(request, &AuthCommand::mutable_user_add);
  }
  Task<etcdserverpb::AuthUserDeleteResponse> UserDelete(etcdserverpb::AuthUserDeleteRequest request) override {
    return change<etcdserverpb::AuthUserDeleteResponse>(request, &AuthCommand::mutable_user_delete);
  }
  Task<etcdserverpb::AuthUserChangePasswordResponse> UserChangePassword(
      etcdserverpb::AuthUserChangePasswordRequest request) override {
    return change<etcdserverpb::AuthUserChangePasswordResponse>(request, &AuthCommand::mutable_user_change_password);
  }
  Task<etcdserverpb::AuthUserGrantRoleResponse> UserGrantRole(etcdserverpb::AuthUserGrantRoleRequest request) override {
    return change<etcdserverpb::AuthUserGrantRoleResponse>(request, &AuthCommand::mutable_user_grant_role);
  }
  Task<etcdserverpb::AuthUserRevokeRoleResponse> UserRevokeRole(
      etcdserverpb::AuthUserRevokeRoleRequest request) override {
    return change<etcdserverpb::AuthUserRevokeRoleResponse>(request, &AuthCommand::mutable_user_revoke_role);
  }
  Task<etcdserverpb::AuthRoleAddResponse> RoleAdd(etcdserverpb::AuthRoleAddRequest request) override {
    return change<etcdserverpb::AuthRoleAddResponse>(request, &AuthCommand::mutable_role_add);
  }
  Task<etcdserverpb::AuthRoleDeleteResponse> RoleDelete(etcdserverpb::AuthRoleDeleteRequest request) override {
    return change<etcdserverpb::AuthRoleDeleteResponse>(request, &AuthCommand::mutable_role_delete);
  }
  Task<etcdserverpb::AuthRoleGrantPermissionResponse> RoleGrantPermission(
      etcdserverpb::AuthRoleGrantPermissionRequest request) override {
    return change<etcdserverpb::AuthRoleGrantPermissionResponse>(request, &AuthCommand::mutable_role_grant_permission);
  }
  Task<etcdserverpb::AuthRoleRevokePermissionResponse> RoleRevokePermission(
      etcdserverpb::AuthRoleRevokePermissionRequest request) override {
    return change<etcdserverpb::AuthRoleRevokePermissionResponse>(request,
                                                                  &AuthCommand::mutable_role_revoke_permission);
  }

 private:
  template <class Read>
  auto read(Read read) -> Task<typename std::invoke_result_t<Read&, const AuthStore&, const Caller&>::value_type> {
    auto response = co_await engine_.read_auth(read);
    *response.mutable_header() = engine_.header();
    co_return std::move(response);
  }

  template <class Response, class Request>
  Task<Response> change(Request request, Request* (AuthCommand::*part)()) {
    AuthCommand command;
    *(command.*part)() = std::move(request);
    Response response;
    *response.mutable_header() = co_await engine_.change_auth(std::move(command));
    co_return std::move(response);
  }

  Engine& engine_;
};

}  // namespace

std::shared_ptr<etcdserverpb::Auth> make_auth_service(Engine& engine) { return std::make_shared<AuthService>(engine); }

}  // namespace skerry::platform::etcd
