// SPDX-License-Identifier: Apache-2.0
//
// AuthStore holds users, their roles and the roles' key permissions. It is part of the replicated state and changes
// only through log commands. Pure: passwords arrive as hashes.
//
//   if (auto applied = auth.apply(command); !applied) return fail(std::move(applied));
//   if (auto allowed = auth.check_keys(caller, AuthStore::Access::kRead, range); !allowed) ...
//
// Every change to users or roles increments the auth revision. A caller identified at an older revision is rejected and
// retries. Rules and errors: etcd API reference, "Auth", and etcd's "Role-based access control".
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "platform/etcd/auth/key_set.h"
#include "platform/etcd/storage.pb.h"
#include "skerry/base/result.h"

namespace skerry::platform::etcd {

/// The user and the role that may do everything. Authentication cannot be enabled without them.
inline constexpr const char* kRootName = "root";
/// All users and roles together; what would make them more is refused. A snapshot has them in one chunk.
inline constexpr std::size_t kMaxAuthBytes = std::size_t{8} << 20;

bool has_role(const storage::AuthUser& user, const std::string& role);

class AuthStore {
 public:
  enum class Access : std::uint8_t { kRead, kWrite };

  AuthStore() = default;
  AuthStore(const AuthStore&) = delete;
  AuthStore& operator=(const AuthStore&) = delete;

  /// A failed command changes nothing.
  Result<> apply(const storage::AuthCommand& command);

  bool enabled() const { return enabled_; }
  std::uint64_t revision() const { return revision_; }
  /// Null when there is none of that name. Valid until the next command.
  const storage::AuthUser* find_user(const std::string& name) const;
  const storage::AuthRole* find_role(const std::string& name) const;
  /// Everything, in order of the names.
  storage::AuthState state() const;
  /// What a snapshot held. Precondition: fresh.
  void restore(const storage::AuthState& state);

  // What a caller may do. Everything, while authentication is off.

  /// Anybody with a name. InvalidArgument without one.
  Result<> check_named(const storage::Caller& caller) const;
  /// Who has the role root. Else InvalidArgument without a name, FailedPrecondition for an unknown one, or
  /// PermissionDenied.
  Result<> check_root(const storage::Caller& caller) const;
  /// Who has a role that gives this access to every key of the range. Else InvalidArgument without a name and for one
  /// from an older revision, or PermissionDenied.
  Result<> check_keys(const storage::Caller& caller, Access access, const KeyRange& range) const;

 private:
  struct User {
    storage::AuthUser record;
    bool is_root = false;
    // Of all roles together.
    KeySet readable;
    KeySet writable;
  };
  Result<> dispatch(const storage::AuthCommand& command);
  Result<> enable();
  Result<> disable();
  Result<> add_user(const etcdserverpb::AuthUserAddRequest& request);
  Result<> delete_user(const std::string& name);
  Result<> change_password(const etcdserverpb::AuthUserChangePasswordRequest& request);
  Result<> grant_role(const std::string& user, const std::string& role);
  Result<> revoke_role(const std::string& user, const std::string& role);
  Result<> add_role(const std::string& name);
  Result<> delete_role(const std::string& name);
  Result<> grant_permission(const etcdserverpb::AuthRoleGrantPermissionRequest& request);
  Result<> revoke_permission(const etcdserverpb::AuthRoleRevokePermissionRequest& request);

  bool has_room_for(const storage::AuthCommand& command) const;
  template <class Record, class Change>
  void edit(Record& record, Change change);
  void merge_permissions(User& user) const;
  void merge_permissions_of(const std::string& role);

  bool enabled_ = false;
  std::uint64_t revision_ = 1;
  std::map<std::string, User> users_;
  std::map<std::string, storage::AuthRole> roles_;
  std::size_t bytes_ = 0;  // of all records
};

}  // namespace skerry::platform::etcd
