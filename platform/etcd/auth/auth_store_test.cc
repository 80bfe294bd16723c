// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/auth/auth_store.h"

#include <gtest/gtest.h>

#include "platform/etcd/testing/proto_text.h"

namespace skerry::platform::etcd {
namespace {

using Access = AuthStore::Access;

class EtcdAuthStore : public ::testing::Test {
 protected:
  Result<> apply(const std::string& command) { return auth_.apply(from_text<storage::AuthCommand>(command)); }
  void must(const std::string& command) {
    const Result<> applied = apply(command);
    ASSERT_TRUE(applied) << command << ": " << applied.error().to_string();
  }
  std::string refusal(const std::string& command) {
    const std::uint64_t before = auth_.revision();
    const Result<> applied = apply(command);
    EXPECT_EQ(auth_.revision(), before) << command;
    return applied ? "applied" : applied.error().message();
  }
  /// With root, and alice, who may read a..c and write b.
  void enable() {
    must("user_add { name: 'root' }");
    must("user_grant_role { user: 'root' role: 'root' }");
    must("user_add { name: 'alice' }");
    must("role_add { name: 'reader' }");
    must("role_grant_permission { name: 'reader' perm { key: 'a' range_end: 'd' } }");
    must("role_grant_permission { name: 'reader' perm { permType: READWRITE key: 'b' } }");
    must("user_grant_role { user: 'alice' role: 'reader' }");
    must("enable {}");
  }
  storage::Caller caller(const std::string& user) const {
    storage::Caller caller;
    caller.set_user(user);
    if (!user.empty()) caller.set_auth_revision(auth_.revision());
    return caller;
  }
  bool may(const std::string& user, Access access, const std::string& key, const std::string& range_end = "") const {
    return auth_.check_keys(caller(user), access, KeyRange::from_request(key, range_end)).has_value();
  }

  AuthStore auth_;
};

TEST_F(EtcdAuthStore, allows_everything_while_disabled) {
  EXPECT_TRUE(may("", Access::kWrite, "a"));
  EXPECT_TRUE(auth_.check_root({}));
}

TEST_F(EtcdAuthStore, enabling_requires_root_user_with_root_role) {
  EXPECT_EQ(refusal("enable {}"), "etcdserver: root user does not exist");
  must("user_add { name: 'root' }");
  EXPECT_EQ(refusal("enable {}"), "etcdserver: root user does not have root role");
  must("user_grant_role { user: 'root' role: 'root' }");
  must("enable {}");
  EXPECT_TRUE(auth_.enabled());
}

TEST_F(EtcdAuthStore, grants_role_permissions) {
  enable();
  EXPECT_TRUE(may("alice", Access::kRead, "a", "d"));
  EXPECT_FALSE(may("alice", Access::kRead, "a", "e"));
  EXPECT_TRUE(may("alice", Access::kWrite, "b"));
  EXPECT_FALSE(may("alice", Access::kWrite, "a"));
  EXPECT_FALSE(may("nobody", Access::kRead, "a"));
  EXPECT_TRUE(may("root", Access::kWrite, "anything"));
}

TEST_F(EtcdAuthStore, permissions_are_removed_with_role_or_grant) {
  enable();
  must("role_revoke_permission { role: 'reader' key: 'a' range_end: 'd' }");
  EXPECT_FALSE(may("alice", Access::kRead, "a"));
  EXPECT_TRUE(may("alice", Access::kRead, "b"));
  must("role_delete { role: 'reader' }");
  EXPECT_FALSE(may("alice", Access::kRead, "b"));
  EXPECT_EQ(auth_.find_user("alice")->roles_size(), 0);
}

TEST_F(EtcdAuthStore, distinguishes_anonymous_from_unauthorized) {
  enable();
  const KeyRange range = KeyRange::from_request("x", "");
  EXPECT_EQ(auth_.check_keys({}, Access::kRead, range).error().message(), "etcdserver: user name is empty");
  EXPECT_EQ(auth_.check_keys(caller("alice"), Access::kRead, range).error().code(), Code::kPermissionDenied);
  EXPECT_EQ(auth_.check_root({}).error().message(), "etcdserver: user name is empty");
  EXPECT_EQ(auth_.check_root(caller("nobody")).error().message(), "etcdserver: user name not found");
  EXPECT_EQ(auth_.check_root(caller("alice")).error().message(), "etcdserver: permission denied");
  EXPECT_TRUE(auth_.check_root(caller("root")));
  EXPECT_TRUE(auth_.check_named(caller("nobody")));
}

TEST_F(EtcdAuthStore, rejects_stale_auth_revision) {
  enable();
  const storage::Caller before = caller("alice");
  must("role_add { name: 'another' }");
  EXPECT_EQ(auth_.check_keys(before, Access::kRead, KeyRange::from_request("a", "")).error().message(),
            "etcdserver: revision of auth store is old");
}

TEST_F(EtcdAuthStore, uses_etcd_error_messages) {
  enable();
  EXPECT_EQ(refusal("user_add { name: '' }"), "etcdserver: user name is empty");
  EXPECT_EQ(refusal("user_add { name: 'alice' }"), "etcdserver: user name already exists");
  EXPECT_EQ(refusal("user_add { name: 'x' hashedPassword: '!' }"),
            "auth: authentication failed, password was given for no password user");
  EXPECT_EQ(refusal("user_delete { name: 'x' }"), "etcdserver: user name not found");
  EXPECT_EQ(refusal("user_delete { name: 'root' }"), "etcdserver: invalid auth management");
  EXPECT_EQ(refusal("user_change_password { name: 'x' }"), "etcdserver: user name not found");
  EXPECT_EQ(refusal("user_grant_role { user: 'x' role: 'reader' }"), "etcdserver: user name not found");
  EXPECT_EQ(refusal("user_grant_role { user: 'alice' role: 'x' }"), "etcdserver: role name not found");
  EXPECT_EQ(refusal("user_revoke_role { name: 'alice' role: 'x' }"), "etcdserver: role is not granted to the user");
  EXPECT_EQ(refusal("user_revoke_role { name: 'root' role: 'root' }"), "etcdserver: invalid auth management");
  EXPECT_EQ(refusal("role_add { name: '' }"), "etcdserver: role name is empty");
  EXPECT_EQ(refusal("role_add { name: 'reader' }"), "etcdserver: role name already exists");
  EXPECT_EQ(refusal("role_delete { role: 'x' }"), "etcdserver: role name not found");
  EXPECT_EQ(refusal("role_delete { role: 'root' }"), "etcdserver: invalid auth management");
  EXPECT_EQ(refusal("role_grant_permission { name: 'reader' }"), "etcdserver: permission not given");
  EXPECT_EQ(refusal("role_grant_permission { name: 'x' perm { key: 'a' } }"), "etcdserver: role name not found");
  EXPECT_EQ(refusal("role_grant_permission { name: 'reader' perm { key: 'b' range_end: 'a' } }"),
            "etcdserver: invalid auth management");
  EXPECT_EQ(refusal("role_revoke_permission { role: 'reader' key: 'x' }"),
            "etcdserver: permission is not granted to the role");
}

TEST_F(EtcdAuthStore, redundant_changes_are_no_ops) {
  enable();
  const std::uint64_t revision = auth_.revision();
  must("enable {}");
  must("user_grant_role { user: 'alice' role: 'reader' }");
  EXPECT_EQ(auth_.revision(), revision);
  must("disable {}");
  EXPECT_EQ(auth_.revision(), revision + 1);
  must("disable {}");
  EXPECT_EQ(auth_.revision(), revision + 1);
}

TEST_F(EtcdAuthStore, restores_from_its_state) {
  enable();
  AuthStore copy;
  copy.restore(auth_.state());
  EXPECT_EQ(copy.state().ShortDebugString(), auth_.state().ShortDebugString());
  EXPECT_TRUE(copy.check_keys(caller("alice"), Access::kRead, KeyRange::from_request("a", "d")));
  EXPECT_TRUE(copy.check_root(caller("root")));
}

TEST_F(EtcdAuthStore, limits_size_to_fit_a_snapshot) {
  storage::AuthCommand command;
  Result<> applied;
  for (int i = 0; applied; ++i) {
    command.mutable_role_add()->set_name(std::string(1 << 20, 'x') + std::to_string(i));
    applied = auth_.apply(command);
  }
  EXPECT_EQ(applied.error().code(), Code::kResourceExhausted);
  EXPECT_LE(auth_.state().ByteSizeLong(), kMaxAuthBytes + 1000);
  // Deleting frees space.
  command.mutable_role_delete()->set_role(auth_.state().roles(0).name());
  EXPECT_TRUE(auth_.apply(command));
  must("role_add { name: 'small' }");
}

}  // namespace
}  // namespace skerry::platform::etcd
