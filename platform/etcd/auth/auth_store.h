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
/// Size limit for all users and roles; changes that exceed it are rejected. Snapshots store them in one chunk.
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
  /// Returns null if not found. Valid until the next command.
  const storage::AuthUser* find_user(const std::string& name) const;
  const storage::AuthRole* find_role(const std::string& name) const;
  /// The full state, sorted by name.
  storage::AuthState state() const;
  /// Restores from a snapshot. Precondition: the store is fresh.
  void restore(const storage::AuthState& state);

  // Authorization checks. All pass while authentication is disabled.

  /// Requires a named caller. Returns InvalidArgument for an anonymous one.
  Result<> check_named(const storage::Caller& caller) const;
  /// Requires the root role. Errors: InvalidArgument for an anonymous caller, FailedPrecondition for an unknown user,
  /// otherwise PermissionDenied.
  Result<> check_root(const storage::Caller& caller) const;
  /// Requires a role that grants this access to every key in the range. Errors: InvalidArgument for an anonymous caller
  /// or a stale auth revision, otherwise PermissionDenied.
  Result<> check_keys(const storage::Caller& caller, Access access, const KeyRange& range) const;

 private:
  struct User {
    storage::AuthUser record;
    bool is_root = false;
    // The union over all of the user's roles.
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
