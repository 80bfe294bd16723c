// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/state/access_check.h"

namespace skerry::platform::etcd {

using Access = AuthStore::Access;
using etcdserverpb::DeleteRangeRequest;
using etcdserverpb::PutRequest;
using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::WatchCreateRequest;
using storage::Entry;

Result<> AccessCheck::check_range(Access access, const std::string& key, const std::string& range_end) const {
  return auth_.check_keys(caller_, access, KeyRange::from_request(key, range_end));
}

// Succeeds if the lease does not exist.
Result<> AccessCheck::check_keys_of(LeaseId lease, Access access) const {
  if (lease == kNoLease || auth_.check_root(caller_)) return {};
  for (const std::string& key : leases_.keys(lease))
    if (auto allowed = check_range(access, key, ""); !allowed) return allowed;
  return {};
}

Result<> AccessCheck::check_lease_change(LeaseId lease) const {
  if (auto named = auth_.check_named(caller_); !named) return named;
  return check_keys_of(lease, Access::kWrite);
}

Result<> AccessCheck::check_lease_look(LeaseId lease, bool with_keys) const {
  if (auto named = auth_.check_named(caller_); !named || !with_keys) return named;
  return check_keys_of(lease, Access::kRead);
}

Result<> AccessCheck::check_lease_list(const std::vector<LeaseId>& leases) const {
  if (auto named = auth_.check_named(caller_); !named) return named;
  for (const LeaseId lease : leases)
    if (auto allowed = check_keys_of(lease, Access::kRead); !allowed) return allowed;
  return {};
}

Result<> AccessCheck::check(const RangeRequest& request) const {
  return check_range(Access::kRead, request.key(), request.range_end());
}

Result<> AccessCheck::check(const PutRequest& request) const {
  if (auto allowed = check_range(Access::kWrite, request.key(), ""); !allowed) return allowed;
  // A caller that attaches a key to a lease can revoke the lease, deleting all its keys.
  if (auto allowed = check_keys_of(request.lease(), Access::kWrite); !allowed) return allowed;
  if (request.prev_kv()) return check_range(Access::kRead, request.key(), "");
  return {};
}

Result<> AccessCheck::check(const DeleteRangeRequest& request) const {
  if (auto allowed = check_range(Access::kWrite, request.key(), request.range_end()); !allowed) return allowed;
  if (request.prev_kv()) return check_range(Access::kRead, request.key(), request.range_end());
  return {};
}

Result<> AccessCheck::check(const TxnRequest& request) const {
  for (const auto& compare : request.compare())
    if (auto allowed = check_range(Access::kRead, compare.key(), compare.range_end()); !allowed) return allowed;
  if (auto allowed = check(request.success()); !allowed) return allowed;
  return check(request.failure());
}

Result<> AccessCheck::check(const WatchCreateRequest& request) const {
  // An empty key watches from the smallest key.
  const bool from_first = request.key().empty();
  return check_range(Access::kRead, from_first ? std::string(1, '\0') : request.key(), request.range_end());
}

Result<> AccessCheck::check(const Operations& operations) const {
  for (const RequestOp& operation : operations) {
    Result<> allowed;
    switch (operation.request_case()) {
      case RequestOp::kRequestRange:
        allowed = check(operation.request_range());
        break;
      case RequestOp::kRequestPut:
        allowed = check(operation.request_put());
        break;
      case RequestOp::kRequestDeleteRange:
        allowed = check(operation.request_delete_range());
        break;
      case RequestOp::kRequestTxn:
        allowed = check(operation.request_txn());
        break;
      case RequestOp::REQUEST_NOT_SET:
        break;
    }
    if (!allowed) return allowed;
  }
  return {};
}

Result<> AccessCheck::check(const Entry& entry) const {
  switch (entry.command_case()) {
    case Entry::kPut:
      return check(entry.put());
    case Entry::kDeleteRange:
      return check(entry.delete_range());
    case Entry::kTxn:
      return check(entry.txn());
    case Entry::kLeaseGrant:
      return auth_.check_named(caller_);
    case Entry::kLeaseRevoke:
      return check_lease_change(entry.lease_revoke().id());
    default:
      // Compaction, alarms, and users and roles themselves.
      return auth_.check_root(caller_);
  }
}

}  // namespace skerry::platform::etcd
