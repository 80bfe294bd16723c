// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/auth_store.h"

#include <algorithm>
#include <tuple>

#include "platform/etcd/protocol/errors.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::etcd {
namespace {

using authpb::Permission;
using storage::AuthCommand;
using storage::AuthRole;
using storage::AuthUser;

template <class Item, class Predicate>
void erase_matching(google::protobuf::RepeatedPtrField<Item>& items, Predicate predicate) {
  items.erase(std::remove_if(items.begin(), items.end(), predicate), items.end());
}

void erase_role(AuthUser& user, const std::string& role) {
  erase_matching(*user.mutable_roles(), [&](const std::string& name) { return name == role; });
}

bool is_same_range(const Permission& permission, const std::string& key, const std::string& range_end) {
  return permission.key() == key && permission.range_end() == range_end;
}

bool is_valid_range(const Permission& permission) {
  return !permission.key().empty() && !KeyRange::from_request(permission.key(), permission.range_end()).empty();
}

// Decodes the request's base64 password hash.
Result<std::string> hash_of(const auto& request) {
  auto hash = base64_decode(request.hashedpassword());
  if (!hash) return fail(errors::user_without_password());
  return *std::move(hash);
}

}  // namespace

bool has_role(const AuthUser& user, const std::string& role) {
  return std::find(user.roles().begin(), user.roles().end(), role) != user.roles().end();
}

// ---- authorization

Result<> AuthStore::check_named(const storage::Caller& caller) const {
  if (enabled_ && caller.user().empty()) return fail(errors::user_name_empty());
  return {};
}

Result<> AuthStore::check_root(const storage::Caller& caller) const {
  if (!enabled_) return {};
  if (auto named = check_named(caller); !named) return named;
  const auto user = users_.find(caller.user());
  if (user == users_.end()) return fail(errors::user_not_found());
  if (!user->second.is_root) return fail(errors::permission_denied());
  return {};
}

Result<> AuthStore::check_keys(const storage::Caller& caller, Access access, const KeyRange& range) const {
  if (!enabled_) return {};
  if (auto named = check_named(caller); !named) return named;
  if (caller.auth_revision() < revision_) return fail(errors::auth_old_revision());
  const auto user = users_.find(caller.user());
  if (user == users_.end()) return fail(errors::permission_denied());
  const KeySet& allowed = access == Access::kRead ? user->second.readable : user->second.writable;
  if (!user->second.is_root && !allowed.covers(range)) return fail(errors::permission_denied());
  return {};
}

// ---- commands

Result<> AuthStore::apply(const AuthCommand& command) {
  if (!has_room_for(command)) return fail(Error::resource_exhausted("etcdserver: too many users and roles"));
  return dispatch(command);
}

bool AuthStore::has_room_for(const AuthCommand& command) const {
  const bool adds = command.has_user_add() || command.has_role_add() || command.has_user_grant_role() ||
                    command.has_role_grant_permission();
  return !adds || bytes_ + command.ByteSizeLong() <= kMaxAuthBytes;
}

Result<> AuthStore::dispatch(const AuthCommand& command) {
  switch (command.command_case()) {
    case AuthCommand::kEnable:
      return enable();
    case AuthCommand::kDisable:
      return disable();
    case AuthCommand::kUserAdd:
      return add_user(command.user_add());
    case AuthCommand::kUserDelete:
      return delete_user(command.user_delete().name());
    case AuthCommand::kUserChangePassword:
      return change_password(command.user_change_password());
    case AuthCommand::kUserGrantRole:
      return grant_role(command.user_grant_role().user(), command.user_grant_role().role());
    case AuthCommand::kUserRevokeRole:
      return revoke_role(command.user_revoke_role().name(), command.user_revoke_role().role());
    case AuthCommand::kRoleAdd:
      return add_role(command.role_add().name());
    case AuthCommand::kRoleDelete:
      return delete_role(command.role_delete().role());
    case AuthCommand::kRoleGrantPermission:
      return grant_permission(command.role_grant_permission());
    case AuthCommand::kRoleRevokePermission:
      return revoke_permission(command.role_revoke_permission());
    case AuthCommand::COMMAND_NOT_SET:
      break;
  }
  return fail(Error::unimplemented("unknown auth command in the log: it was written by a newer version"));
}

// Modifies a record in place and updates the byte count.
template <class Record, class Change>
void AuthStore::edit(Record& record, Change change) {
  bytes_ -= record.ByteSizeLong();
  change(record);
  bytes_ += record.ByteSizeLong();
}

Result<> AuthStore::enable() {
  if (enabled_) return {};
  const auto root = users_.find(kRootName);
  if (root == users_.end()) return fail(errors::root_user_missing());
  if (!root->second.is_root) return fail(errors::root_role_missing());
  enabled_ = true;
  return {};
}

Result<> AuthStore::disable() {
  if (!enabled_) return {};
  enabled_ = false;
  ++revision_;
  return {};
}

Result<> AuthStore::add_user(const etcdserverpb::AuthUserAddRequest& request) {
  if (request.name().empty()) return fail(errors::user_name_empty());
  if (users_.contains(request.name())) return fail(errors::user_exists());
  User user;
  user.record.set_name(request.name());
  *user.record.mutable_options() = request.options();
  if (!request.options().no_password()) {
    auto hash = hash_of(request);
    if (!hash) return fail(std::move(hash));
    user.record.set_password_hash(*std::move(hash));
  }
  bytes_ += user.record.ByteSizeLong();
  users_.emplace(request.name(), std::move(user));
  ++revision_;
  return {};
}

Result<> AuthStore::delete_user(const std::string& name) {
  if (enabled_ && name == kRootName) return fail(errors::invalid_auth_management());
  const auto user = users_.find(name);
  if (user == users_.end()) return fail(errors::user_not_found());
  bytes_ -= user->second.record.ByteSizeLong();
  users_.erase(user);
  ++revision_;
  return {};
}

Result<> AuthStore::change_password(const etcdserverpb::AuthUserChangePasswordRequest& request) {
  const auto user = users_.find(request.name());
  if (user == users_.end()) return fail(errors::user_not_found());
  if (!user->second.record.options().no_password()) {
    auto hash = hash_of(request);
    if (!hash) return fail(std::move(hash));
    edit(user->second.record, [&](AuthUser& record) { record.set_password_hash(*std::move(hash)); });
  }
  ++revision_;
  return {};
}

Result<> AuthStore::grant_role(const std::string& name, const std::string& role) {
  const auto user = users_.find(name);
  if (user == users_.end()) return fail(errors::user_not_found());
  // The root role is valid even before it is created.
  if (role != kRootName && !roles_.contains(role)) return fail(errors::role_not_found());
  if (has_role(user->second.record, role)) return {};
  edit(user->second.record, [&](AuthUser& record) {
    record.add_roles(role);
    std::sort(record.mutable_roles()->begin(), record.mutable_roles()->end());
  });
  merge_permissions(user->second);
  ++revision_;
  return {};
}

Result<> AuthStore::revoke_role(const std::string& name, const std::string& role) {
  if (enabled_ && name == kRootName && role == kRootName) return fail(errors::invalid_auth_management());
  const auto user = users_.find(name);
  if (user == users_.end()) return fail(errors::user_not_found());
  if (!has_role(user->second.record, role)) return fail(errors::role_not_granted());
  edit(user->second.record, [&](AuthUser& record) { erase_role(record, role); });
  merge_permissions(user->second);
  ++revision_;
  return {};
}

Result<> AuthStore::add_role(const std::string& name) {
  if (name.empty()) return fail(errors::role_name_empty());
  if (roles_.contains(name)) return fail(errors::role_exists());
  AuthRole& role = roles_[name];
  role.set_name(name);
  bytes_ += role.ByteSizeLong();
  ++revision_;
  return {};
}

Result<> AuthStore::delete_role(const std::string& name) {
  if (enabled_ && name == kRootName) return fail(errors::invalid_auth_management());
  const auto role = roles_.find(name);
  if (role == roles_.end()) return fail(errors::role_not_found());
  bytes_ -= role->second.ByteSizeLong();
  roles_.erase(role);
  for (auto& [user_name, user] : users_) {
    if (!has_role(user.record, name)) continue;
    edit(user.record, [&](AuthUser& record) { erase_role(record, name); });
    merge_permissions(user);
  }
  ++revision_;
  return {};
}

Result<> AuthStore::grant_permission(const etcdserverpb::AuthRoleGrantPermissionRequest& request) {
  if (!request.has_perm()) return fail(errors::permission_not_given());
  const Permission& given = request.perm();
  if (!is_valid_range(given) || !Permission::Type_IsValid(given.permtype()))
    return fail(errors::invalid_auth_management());
  const auto role = roles_.find(request.name());
  if (role == roles_.end()) return fail(errors::role_not_found());
  edit(role->second, [&](AuthRole& record) {
    auto& permissions = *record.mutable_permissions();
    const auto known = std::find_if(permissions.begin(), permissions.end(), [&](const Permission& has) {
      return is_same_range(has, given.key(), given.range_end());
    });
    if (known != permissions.end()) {
      known->set_permtype(given.permtype());
      return;
    }
    *permissions.Add() = given;
    std::sort(permissions.begin(), permissions.end(), [](const Permission& one, const Permission& other) {
      return std::tie(one.key(), one.range_end()) < std::tie(other.key(), other.range_end());
    });
  });
  merge_permissions_of(request.name());
  ++revision_;
  return {};
}

Result<> AuthStore::revoke_permission(const etcdserverpb::AuthRoleRevokePermissionRequest& request) {
  const auto role = roles_.find(request.role());
  if (role == roles_.end()) return fail(errors::role_not_found());
  const int before = role->second.permissions_size();
  edit(role->second, [&](AuthRole& record) {
    erase_matching(*record.mutable_permissions(),
                   [&](const Permission& has) { return is_same_range(has, request.key(), request.range_end()); });
  });
  if (role->second.permissions_size() == before) return fail(errors::permission_not_granted());
  merge_permissions_of(request.role());
  ++revision_;
  return {};
}

void AuthStore::merge_permissions(User& user) const {
  user.is_root = has_role(user.record, kRootName);
  user.readable = {};
  user.writable = {};
  for (const std::string& name : user.record.roles()) {
    const auto role = roles_.find(name);
    if (role == roles_.end()) continue;  // the root role need not exist
    for (const Permission& permission : role->second.permissions()) {
      const KeyRange range = KeyRange::from_request(permission.key(), permission.range_end());
      if (permission.permtype() != Permission::WRITE) user.readable.add(range);
      if (permission.permtype() != Permission::READ) user.writable.add(range);
    }
  }
}

void AuthStore::merge_permissions_of(const std::string& role) {
  for (auto& [name, user] : users_)
    if (has_role(user.record, role)) merge_permissions(user);
}

// ---- lookup and restore

const AuthUser* AuthStore::find_user(const std::string& name) const {
  const auto user = users_.find(name);
  return user == users_.end() ? nullptr : &user->second.record;
}

const AuthRole* AuthStore::find_role(const std::string& name) const {
  const auto role = roles_.find(name);
  return role == roles_.end() ? nullptr : &role->second;
}

storage::AuthState AuthStore::state() const {
  storage::AuthState state;
  state.set_enabled(enabled_);
  state.set_revision(revision_);
  for (const auto& [name, user] : users_) *state.add_users() = user.record;
  for (const auto& [name, role] : roles_) *state.add_roles() = role;
  return state;
}

void AuthStore::restore(const storage::AuthState& state) {
  enabled_ = state.enabled();
  revision_ = state.revision();
  for (const AuthRole& role : state.roles()) {
    roles_.emplace(role.name(), role);
    bytes_ += role.ByteSizeLong();
  }
  for (const AuthUser& record : state.users()) {
    User& user = users_[record.name()];
    user.record = record;
    bytes_ += record.ByteSizeLong();
    merge_permissions(user);
  }
}

}  // namespace skerry::platform::etcd
