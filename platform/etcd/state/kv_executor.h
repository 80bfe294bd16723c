// SPDX-License-Identifier: Apache-2.0
//
// KvExecutor runs validated KV requests (protocol/request_check.h) against the store and the leases. Writes are atomic:
// a request checks all its preconditions (leases and keys exist, revisions are readable) before it changes anything.
// Pure and deterministic, so replaying a log produces the same store.
//
//   std::vector<Event> events;
//   Result<etcdserverpb::TxnResponse> response = executor.txn(request, events);
//
// Responses carry header.revision; the server fills in the rest of the header.
#pragma once

#include <vector>

#include "proto/etcd/kv.pb.h"

#include "platform/etcd/mvcc/key_value.h"
#include "platform/etcd/mvcc/mvcc_store.h"
#include "platform/etcd/state/lease_table.h"
#include "skerry/base/result.h"

namespace skerry::platform::etcd {

/// Copies a version into its message. A tombstone sets only key and mod_revision.
void fill_message(const KeyValue& kv, mvccpb::KeyValue& message);

/// A range result. Versions are shared so that the response can be built after releasing the store's lock.
struct FoundRange {
  MvccStore::RangeResult result;
  Revision revision = 0;  // of the store at that time
};

/// True if the request filters by revision.
bool has_revision_filter(const etcdserverpb::RangeRequest& request);

/// Builds a range response.
etcdserverpb::RangeResponse to_response(const etcdserverpb::RangeRequest& request, FoundRange found);

/// Refers to a store and its leases, which outlive it. Preconditions of all calls: the request passed its check().
class KvExecutor {
 public:
  KvExecutor(MvccStore& store, LeaseTable& leases) : store_(store), leases_(leases) {}

  /// Errors: OutOfRange for a revision that is compacted or in the future.
  Result<FoundRange> find(const etcdserverpb::RangeRequest& request) const;
  /// Incremental find(), scanning `max_keys` keys per step. Start with an empty `found`; done when found.result has no
  /// rest. Reads the state as of the first step, and also fails with OutOfRange if that is compacted meanwhile.
  Result<> find_more(const etcdserverpb::RangeRequest& request, std::size_t max_keys, FoundRange& found) const;

  /// The changes made are added to `events`. Errors: NotFound for a lease that does not exist, InvalidArgument when
  /// ignore_value or ignore_lease is given for a key that does not exist.
  Result<etcdserverpb::PutResponse> put(const etcdserverpb::PutRequest& request, std::vector<Event>& events);

  Result<etcdserverpb::DeleteRangeResponse> delete_range(const etcdserverpb::DeleteRangeRequest& request,
                                                         std::vector<Event>& events);

  /// Errors: those of the operations of the branches that are taken.
  Result<etcdserverpb::TxnResponse> txn(const etcdserverpb::TxnRequest& request, std::vector<Event>& events);

  /// Deletes the keys of a revoked lease in one revision, in the given order.
  void delete_keys(const std::vector<std::string>& keys, std::vector<Event>& events);

 private:
  using Operations = google::protobuf::RepeatedPtrField<etcdserverpb::RequestOp>;
  // The branch each transaction takes, in traversal order.
  using Branches = std::vector<bool>;

  bool holds(const etcdserverpb::Compare& compare) const;
  void decide(const etcdserverpb::TxnRequest& request, Branches& branches) const;
  Result<> validate(const etcdserverpb::PutRequest& request) const;
  Result<> validate(const etcdserverpb::TxnRequest& request, const Branches& branches, std::size_t& next) const;
  Result<> validate(const etcdserverpb::RequestOp& operation, const Branches& branches, std::size_t& next) const;

  etcdserverpb::PutResponse run(const etcdserverpb::PutRequest& request, MvccStore::Write& write);
  etcdserverpb::DeleteRangeResponse run(const etcdserverpb::DeleteRangeRequest& request, MvccStore::Write& write);
  void run(const etcdserverpb::TxnRequest& request, const Branches& branches, std::size_t& next,
           MvccStore::Write& write, etcdserverpb::TxnResponse& response);
  void run(const etcdserverpb::RequestOp& operation, const Branches& branches, std::size_t& next,
           MvccStore::Write& write, etcdserverpb::ResponseOp& response);
  void finish(MvccStore::Write& write, std::vector<Event>& events);

  MvccStore& store_;
  LeaseTable& leases_;
};

}  // namespace skerry::platform::etcd
