// SPDX-License-Identifier: Apache-2.0
//
// AccessCheck decides whether a caller is authorized for a whole request: every key that the request reads, compares,
// changes or returns, in both branches of a transaction, and every key attached to a lease that it uses. Pure.
//
//   if (auto allowed = AccessCheck(auth, leases, caller).check(request); !allowed) return fail(std::move(allowed));
//
// Rules: etcd's "Role-based access control". Errors: those of AuthStore's checks.
#pragma once

#include <vector>

#include "proto/etcd/kv.pb.h"
#include "proto/etcd/watch.pb.h"

#include "platform/etcd/auth/auth_store.h"
#include "platform/etcd/state/lease_table.h"

namespace skerry::platform::etcd {

class AccessCheck {
 public:
  /// All three outlive the check.
  AccessCheck(const AuthStore& auth, const LeaseTable& leases, const storage::Caller& caller)
      : auth_(auth), leases_(leases), caller_(caller) {}

  Result<> check(const etcdserverpb::RangeRequest& request) const;
  Result<> check(const etcdserverpb::PutRequest& request) const;
  Result<> check(const etcdserverpb::DeleteRangeRequest& request) const;
  Result<> check(const etcdserverpb::TxnRequest& request) const;
  Result<> check(const etcdserverpb::WatchCreateRequest& request) const;
  /// Checks an entry with any command type.
  Result<> check(const storage::Entry& entry) const;

  /// Renewing or revoking a lease, which keeps or deletes its keys.
  Result<> check_lease_change(LeaseId lease) const;
  /// Reading a lease, and its keys if `with_keys` is set.
  Result<> check_lease_look(LeaseId lease, bool with_keys) const;
  /// Listing leases.
  Result<> check_lease_list(const std::vector<LeaseId>& leases) const;

 private:
  Result<> check_range(AuthStore::Access access, const std::string& key, const std::string& range_end) const;
  Result<> check_keys_of(LeaseId lease, AuthStore::Access access) const;
  using Operations = google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>;
  Result<> check(const Operations& operations) const;

  const AuthStore& auth_;
  const LeaseTable& leases_;
  const storage::Caller& caller_;
};

}  // namespace skerry::platform::etcd
