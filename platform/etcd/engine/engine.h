// SPDX-License-Identifier: Apache-2.0
//
// Engine is the store's coroutine interface, without networking. It accepts etcd v3 requests on any worker and returns
// responses with complete headers; a write returns only once it is durable. The engine owns the state machine and its
// mutex, which is held for one lookup or one batch and never across a suspension.
//
//   auto engine = co_await Engine::open(disk, "data", {});
//   scope.go([&] { return engine->run(); });
//   etcdserverpb::PutResponse response = co_await engine->put(request);
//
// The only member is always the leader and every reader sees the applied state, so every read is linearizable.
//
// With authentication enabled, a request has the permissions of the client of the current gRPC call
// (auth/credentials.h); the server's own operations are never denied. With it disabled, the cost is one flag check per
// request.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "proto/etcd/kv.pb.h"
#include "proto/etcd/lease.pb.h"
#include "proto/etcd/maintenance.pb.h"

#include "platform/etcd/auth/credentials.h"
#include "platform/etcd/auth/fixed_login.h"
#include "platform/etcd/auth/password.h"
#include "platform/etcd/auth/token_table.h"
#include "platform/etcd/backup/bolt_file.h"
#include "platform/etcd/engine/committer.h"
#include "platform/etcd/engine_options.h"
#include "platform/etcd/mvcc/compaction_policy.h"
#include "platform/etcd/protocol/request_check.h"
#include "platform/etcd/state/state_machine.h"
#include "platform/etcd/storage/snapshot_source.h"
#include "platform/etcd/watch/watch_hub.h"
#include "skerry/async/channel.h"
#include "skerry/async/task.h"
#include "skerry/resilience/bulkhead.h"

namespace skerry::platform::etcd {

/// The number of keys that a range scans before it yields to writes.
inline constexpr std::size_t kRangeStep = 2'000;
/// Limits on concurrent and queued password hashes; further requests are rejected. Each hash takes tens of milliseconds
/// of CPU time on the thread pool that also writes the log.
inline constexpr BulkheadLimits kPasswordLimits{.running = 4, .waiting = 1'000};

class WatchSession;

class Engine {
 public:
  /// Recovers the state from the directory, or starts an empty one. The disk must outlive the engine. Errors: see
  /// DurableLog::open.
  static Task<std::unique_ptr<Engine>> open(disk::Disk& disk, std::string directory, EngineOptions options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  /// Commits writes, expires leases, compacts, takes snapshots and catches watchers up, until cancelled. Writes make
  /// progress only while it runs. The engine must outlive the task.
  Task<> run();

  // KV. Errors: those of the API, see request_check.h and kv_executor.h, and of Committer::commit.

  Task<etcdserverpb::RangeResponse> range(etcdserverpb::RangeRequest request);
  /// The unencoded result of range(), for streamed responses. Scans kRangeStep keys at a time, so that a long range
  /// does not block writes; the result still reflects a single revision. The request must outlive the task.
  Task<FoundRange> find(const etcdserverpb::RangeRequest* request);
  Task<etcdserverpb::PutResponse> put(etcdserverpb::PutRequest request);
  Task<etcdserverpb::DeleteRangeResponse> delete_range(etcdserverpb::DeleteRangeRequest request);
  Task<etcdserverpb::TxnResponse> txn(etcdserverpb::TxnRequest request);
  /// Submits the transaction on a best-effort basis without waiting, to clean up after a call. May be called from a
  /// destructor. Precondition: the request is valid.
  void txn_later(etcdserverpb::TxnRequest request);
  /// With `physical`, waits until the memory has been freed.
  Task<etcdserverpb::CompactionResponse> compact(etcdserverpb::CompactionRequest request);

  // Leases.

  Task<etcdserverpb::LeaseGrantResponse> lease_grant(etcdserverpb::LeaseGrantRequest request);
  Task<etcdserverpb::LeaseRevokeResponse> lease_revoke(etcdserverpb::LeaseRevokeRequest request);
  /// Returns a TTL of 0 for an unknown or expired lease. An expired lease is revoked first, so that its keys are gone
  /// when the client gets the response.
  Task<etcdserverpb::LeaseKeepAliveResponse> lease_keep_alive(etcdserverpb::LeaseKeepAliveRequest request);
  Result<etcdserverpb::LeaseTimeToLiveResponse> lease_time_to_live(const etcdserverpb::LeaseTimeToLiveRequest& request);
  Result<etcdserverpb::LeaseLeasesResponse> lease_leases();

  // Users and roles. Errors: those of AuthStore.

  /// Changes users or roles. A password in the command is hashed before anything is logged.
  Task<etcdserverpb::ResponseHeader> change_auth(storage::AuthCommand command);
  /// Returns read(auth, caller), called under the mutex. `read` returns a Result and must not block.
  template <class Read>
  std::invoke_result_t<const Read&, const AuthStore&, const storage::Caller&> read_auth(const Read& read) {
    const Credentials credentials = this->credentials();
    std::lock_guard lock(mutex_);
    auto caller = identify(credentials);
    if (!caller) return fail(std::move(caller));
    return read(machine_.auth(), *caller);
  }
  /// A token for the user, to be sent with each call. InvalidArgument for a wrong name or password.
  Task<std::string> authenticate(std::string user, std::string password);
  /// For requests without keys: rejects callers without the root role.
  Result<> require_root();
  /// Sets ServerOptions::login. Call it before the first request.
  void set_fixed_login(std::string_view login) { fixed_login_.emplace(login); }
  /// Null if there is none, or while the stored users apply.
  const FixedLogin* fixed_login() const { return fixed_login_ && !auth_enabled_ ? &*fixed_login_ : nullptr; }

  // Maintenance.

  Task<etcdserverpb::AlarmResponse> alarm(etcdserverpb::AlarmRequest request);
  etcdserverpb::StatusResponse status();
  Task<etcdserverpb::HashKVResponse> hash(etcdserverpb::HashKVRequest request);
  /// Exports the current state as an etcd database file. The caller reads it at its own pace while writes continue.
  Task<std::unique_ptr<BoltWriter>> export_database();
  /// Sets the header's cluster id, member id and term.
  void fill_ids(etcdserverpb::ResponseHeader& header) const;
  /// A header with the current revision.
  etcdserverpb::ResponseHeader header();
  /// False once the log has failed: nothing is written until the next start.
  bool writable() const { return committer_->writable(); }
  /// The kinds of alarm that are raised.
  std::set<etcdserverpb::AlarmType> alarms();
  /// True while writes can be expected to work.
  bool healthy() { return writable() && alarms().empty(); }

  /// Ends open-ended calls at shutdown (api/until_stopped.h). Thread-safe and idempotent.
  void end_streams() { streams_ended_.set(); }
  skerry::Event& streams_ended() { return streams_ended_; }

  /// A Watch call: see watch_session.h.
  std::unique_ptr<WatchSession> watch();

  /// Counts, for metrics.
  struct Counts {
    Revision revision;
    Revision compact_revision;
    std::size_t keys;
    std::size_t store_bytes;
    std::size_t quota_bytes;
    std::size_t queued_entries;
    std::size_t leases;
    std::size_t watch_streams;
    std::size_t watchers;
    std::size_t unsynced_watchers;
    std::uint64_t syncs;
    std::uint64_t entries;
    std::uint64_t log_bytes;
  };
  Counts counts();
  /// Set the handles before run().
  Committer::Metrics& commit_metrics() { return committer_->metrics(); }

 private:
  friend class WatchSession;

  explicit Engine(EngineOptions options);

  template <class Response>
  Task<Response> commit(storage::Entry entry) {
    return commit<Response>(Committer::propose(std::move(entry)));
  }
  template <class Response>
  Task<Response> commit(std::shared_ptr<Committer::Proposal> proposal);
  Result<> check_size(const google::protobuf::Message& request) const;
  Result<> find_more(const etcdserverpb::RangeRequest& request, std::size_t max_keys, FoundRange& found);
  bool has_room(std::size_t more_bytes);
  Task<> refuse_for_space();
  LeaseId unused_lease_id();
  Task<> revoke_ended(LeaseId lease);

  // The credentials of the current call.
  Credentials credentials() const {
    return auth_enabled_.load(std::memory_order_acquire) ? credentials_of_call() : Credentials();
  }
  // Resolves credentials to a user; the name is empty without credentials. Requires the mutex.
  Result<storage::Caller> identify(const Credentials& credentials);
  // Returns check(access) for the caller's permissions. Requires the mutex.
  template <class Check>
  Result<> permit(const Credentials& credentials, Check check) {
    if (!machine_.auth().enabled()) return {};
    auto caller = identify(credentials);
    if (!caller) return fail(std::move(caller));
    return check(machine_.access_of(*caller));
  }
  // Rejects an entry that its caller is not authorized for. Records the caller in the entry, which is checked again
  // when it is applied.
  Result<> authorize(storage::Entry& entry);
  Task<std::string> hashed(std::string password);
  Task<storage::AuthCommand> without_password(storage::AuthCommand command);
  struct KnownPassword {
    std::string hash;  // empty for an unknown user
    std::uint64_t auth_revision = 0;
  };
  Result<KnownPassword> password_of(const std::string& user);
  Task<bool> is_password(std::string password, std::string hash);
  std::optional<std::string> assign_token(const std::string& user, std::uint64_t auth_revision);
  void follow_auth(const storage::AuthCommand& command);

  void apply(Committer::Batch& batch);
  void begin_snapshot(std::shared_ptr<SnapshotWriter> writer);
  Task<> run_leases();
  Task<> run_compaction();
  Task<> run_snapshots();
  Task<> run_catch_up();
  Task<> run_progress();
  Task<> revoke_due(std::vector<LeaseId> due);
  void write_checkpoints(const std::vector<LeaseTable::Checkpoint>& checkpoints);
  Task<bool> write_snapshot(std::shared_ptr<SnapshotWriter> writer, std::unique_ptr<SnapshotSource> source);

  const EngineOptions options_;
  std::unique_ptr<Committer> committer_;
  Bulkhead passwords_{kPasswordLimits};
  storage::Start start_;  // immutable once set
  std::optional<FixedLogin> fixed_login_;

  std::mutex mutex_;  // guards the following members
  StateMachine machine_;
  TokenTable tokens_;
  WatchHub hub_;
  int pins_ = 0;  // incremental readers of old versions; compaction frees nothing while any exist
  struct PendingSnapshot {
    std::shared_ptr<SnapshotWriter> writer;
    std::unique_ptr<SnapshotSource> source;
  };
  std::optional<PendingSnapshot> pending_snapshot_;

  // Each channel wakes one background loop. A full channel means that a wake-up is already pending.
  Channel<bool> leases_changed_{1};
  Channel<bool> compaction_changed_{1};
  Channel<bool> snapshot_pending_{1};
  Channel<bool> catch_up_pending_{1};
  Channel<bool> progress_changed_{1};
  std::atomic<bool> auth_enabled_ = false;  // mirrors the machine, for reads without the mutex
  skerry::Event streams_ended_;
  skerry::Event compacted_;  // set while no compacted versions are in memory
};

}  // namespace skerry::platform::etcd
