// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/state/access_check.h"

#include <gtest/gtest.h>

#include "platform/etcd/testing/proto_text.h"

namespace skerry::platform::etcd {
namespace {

using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::TxnRequest;
using etcdserverpb::WatchCreateRequest;

// Alice has read access to prefix r, write access to prefix w, and both to prefix b. Lease 1 has the key "w", lease 2
// the key "r".
class EtcdAccessCheck : public ::testing::Test {
 protected:
  void SetUp() override {
    for (const std::string command :
         {"user_add { name: 'root' }", "user_grant_role { user: 'root' role: 'root' }", "user_add { name: 'alice' }",
          "role_add { name: 'some' }", "role_grant_permission { name: 'some' perm { key: 'r' range_end: 's' } }",
          "role_grant_permission { name: 'some' perm { permType: WRITE key: 'w' range_end: 'x' } }",
          "role_grant_permission { name: 'some' perm { permType: READWRITE key: 'b' range_end: 'c' } }",
          "user_grant_role { user: 'alice' role: 'some' }", "enable {}"}) {
      ASSERT_TRUE(auth_.apply(from_text<storage::AuthCommand>(command))) << command;
    }
    for (const auto& [lease, key] : {std::pair(1, "w"), std::pair(2, "r")}) {
      ASSERT_TRUE(leases_.grant(lease, std::chrono::seconds(100), {}));
      leases_.attach(lease, key);
    }
  }
  template <class Request>
  bool may(const std::string& request, const std::string& user = "alice") {
    storage::Caller caller;
    caller.set_user(user);
    caller.set_auth_revision(auth_.revision());
    return AccessCheck(auth_, leases_, caller).check(from_text<Request>(request)).has_value();
  }

  AuthStore auth_;
  LeaseTable leases_;
};

TEST_F(EtcdAccessCheck, returned_keys_require_read_access) {
  EXPECT_TRUE(may<PutRequest>("key: 'w'"));
  EXPECT_FALSE(may<PutRequest>("key: 'w' prev_kv: true"));
  EXPECT_TRUE(may<PutRequest>("key: 'b' prev_kv: true"));
  EXPECT_TRUE(may<DeleteRangeRequest>("key: 'w' range_end: 'x'"));
  EXPECT_FALSE(may<DeleteRangeRequest>("key: 'w' range_end: 'x' prev_kv: true"));
}

TEST_F(EtcdAccessCheck, lease_requires_write_access_to_all_its_keys) {
  EXPECT_TRUE(may<PutRequest>("key: 'w1' lease: 1"));
  EXPECT_FALSE(may<PutRequest>("key: 'w1' lease: 2"));
  EXPECT_TRUE(may<PutRequest>("key: 'w1' lease: 2", "root"));
  EXPECT_TRUE(may<storage::Entry>("lease_revoke { ID: 1 }"));
  EXPECT_FALSE(may<storage::Entry>("lease_revoke { ID: 2 }"));
  EXPECT_TRUE(may<storage::Entry>("lease_revoke { ID: 3 }"));
}

TEST_F(EtcdAccessCheck, checks_both_branches_and_nested_transactions) {
  EXPECT_TRUE(may<TxnRequest>("compare { key: 'r' } success { request_put { key: 'w' } }"));
  EXPECT_FALSE(may<TxnRequest>("compare { key: 'w' } success { request_put { key: 'w' } }"));
  EXPECT_FALSE(may<TxnRequest>("success { request_range { key: 'r' } } failure { request_range { key: 'x' } }"));
  EXPECT_FALSE(may<TxnRequest>("failure { request_delete_range { key: 'r' } }"));
  EXPECT_FALSE(may<TxnRequest>("success { request_txn { success { request_put { key: 'r' } } } }"));
  EXPECT_FALSE(may<TxnRequest>("success { request_txn { compare { key: 'x' } } }"));
  EXPECT_TRUE(may<TxnRequest>("success { request_txn { compare { key: 'b' } } }"));
}

TEST_F(EtcdAccessCheck, empty_watch_key_means_smallest_key) {
  EXPECT_TRUE(may<WatchCreateRequest>("key: 'r' range_end: 's'"));
  EXPECT_FALSE(may<WatchCreateRequest>("key: 'w'"));
  EXPECT_FALSE(may<WatchCreateRequest>("range_end: '\\0'"));
  EXPECT_TRUE(may<WatchCreateRequest>("range_end: '\\0'", "root"));
}

TEST_F(EtcdAccessCheck, other_commands_require_root) {
  for (const std::string entry :
       {"compaction { revision: 1 }", "alarm { action: DEACTIVATE }", "auth { disable {} }"}) {
    EXPECT_FALSE(may<storage::Entry>(entry)) << entry;
    EXPECT_TRUE(may<storage::Entry>(entry, "root")) << entry;
  }
  EXPECT_TRUE(may<storage::Entry>("lease_grant { ID: 9 TTL: 9 }"));
  EXPECT_FALSE(may<storage::Entry>("lease_grant { ID: 9 TTL: 9 }", ""));
}

}  // namespace
}  // namespace skerry::platform::etcd
