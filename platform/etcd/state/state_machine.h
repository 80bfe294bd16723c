// SPDX-License-Identifier: Apache-2.0
//
// StateMachine holds the server's whole state, which changes only by applying log entries in order. The same entries
// always produce the same keys, leases and alarms. Lease expiry times are the exception: they count from when the entry
// is applied. Pure: no I/O, clock or locks.
//
//   StateMachine machine;
//   StateMachine::Applied applied = machine.apply(entry, now);
//   if (applied.response) answer(std::get<PutResponse>(*applied.response));
//   hub.publish(applied.events);
//
// Reads see the latest applied state, which is already durable.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "platform/etcd/auth/auth_store.h"
#include "platform/etcd/mvcc/mvcc_store.h"
#include "platform/etcd/state/access_check.h"
#include "platform/etcd/state/kv_executor.h"
#include "platform/etcd/state/lease_table.h"
#include "platform/etcd/storage.pb.h"

namespace skerry::platform::etcd {

class StateMachine {
 public:
  using Time = LeaseTable::Time;
  using Response =
      std::variant<std::monostate, etcdserverpb::PutResponse, etcdserverpb::DeleteRangeResponse,
                   etcdserverpb::TxnResponse, etcdserverpb::CompactionResponse, etcdserverpb::LeaseGrantResponse,
                   etcdserverpb::LeaseRevokeResponse, etcdserverpb::AlarmResponse,
                   etcdserverpb::ResponseHeader>;  // for header-only responses
  struct Applied {
    Result<Response> response;  // of the entry's kind, with header.revision
    std::vector<Event> events;
  };
  using Alarms = std::set<std::pair<std::uint64_t, etcdserverpb::AlarmType>>;  // member id, kind

  StateMachine() = default;
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  /// Applies the next entry; a failed entry changes nothing. Checks the caller's permissions. Precondition: the request
  /// passed validation (request_check.h).
  Applied apply(const storage::Entry& entry, Time now);

  /// See KvExecutor.
  Result<FoundRange> find(const etcdserverpb::RangeRequest& request) const { return executor_.find(request); }
  Result<> find_more(const etcdserverpb::RangeRequest& request, std::size_t max_keys, FoundRange& found) const {
    return executor_.find_more(request, max_keys, found);
  }
  /// Precondition: is_read_only(request).
  Result<etcdserverpb::TxnResponse> read(const etcdserverpb::TxnRequest& request);

  const MvccStore& store() const { return store_; }
  const LeaseTable& leases() const { return leases_; }
  const Alarms& alarms() const { return alarms_; }
  const AuthStore& auth() const { return auth_; }
  /// Returns the access check for `caller`, which must outlive it.
  AccessCheck access_of(const storage::Caller& caller) const { return {auth_, leases_, caller}; }
  bool has_alarm(etcdserverpb::AlarmType kind) const;
  const storage::Start& start() const { return start_; }

  // Not part of the state: memory reclamation and lease expiry times.

  bool compact_step(std::size_t max_changes) { return store_.compact_step(max_changes); }
  std::optional<std::chrono::seconds> renew_lease(LeaseId id, Time now) { return leases_.renew(id, now); }
  std::vector<LeaseId> take_due_leases(Time now, std::size_t max_leases) { return leases_.take_due(now, max_leases); }
  std::vector<LeaseTable::Checkpoint> take_lease_checkpoints(Time now, std::size_t max_leases) {
    return leases_.take_checkpoints(now, max_leases);
  }
  void restart_leases(Time now) { leases_.restart(now); }

  // Restoring a snapshot into an empty machine: the head, the leases, every key in order, the end. Errors: DataLoss.

  void restore_head(const storage::SnapshotHead& head);
  void restore_auth(const storage::AuthState& state) { auth_.restore(state); }
  Result<> restore_leases(const storage::SnapshotLeases& leases, Time now);
  Result<> restore_key(std::vector<KeyValue> versions);
  Result<> finish_restore(Revision revision, Revision compact_revision);

 private:
  template <class Message>
  Result<Response> respond(Result<Message> message) const;
  Result<Response> apply_put(const etcdserverpb::PutRequest& request, std::vector<Event>& events);
  Result<Response> apply_txn(const etcdserverpb::TxnRequest& request, std::vector<Event>& events);
  Result<Response> apply_compaction(const etcdserverpb::CompactionRequest& request);
  Result<Response> apply_grant(const etcdserverpb::LeaseGrantRequest& request, Time now);
  Result<Response> apply_revoke(const etcdserverpb::LeaseRevokeRequest& request, std::vector<Event>& events);
  Result<Response> apply_alarm(const etcdserverpb::AlarmRequest& request);
  Result<Response> apply_checkpoints(const storage::LeaseCheckpoints& checkpoints);
  Result<Response> apply_auth(const storage::AuthCommand& command);
  Response header_alone() const;
  Result<Response> dispatch(const storage::Entry& entry, Time now, std::vector<Event>& events);

  MvccStore store_;
  LeaseTable leases_;
  KvExecutor executor_{store_, leases_};
  Alarms alarms_;
  AuthStore auth_;
  storage::Start start_;
};

/// Adds all active alarms to a response, as GET reports them.
void fill_alarms(const StateMachine::Alarms& alarms,
                 google::protobuf::RepeatedPtrField<etcdserverpb::AlarmMember>& out);

}  // namespace skerry::platform::etcd
