// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/engine/engine.h"

#include "platform/etcd/engine/watch_session.h"
#include "platform/etcd/protocol/errors.h"
#include "platform/etcd/protocol/request_check.h"
#include "platform/etcd/protocol/version.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"

namespace skerry::platform::etcd {

using storage::Entry;

Engine::Engine(EngineOptions options)
    : options_(options), tokens_(options.token_time_to_live), hub_(machine_.store(), options.watch) {}
Engine::~Engine() = default;

Task<std::unique_ptr<Engine>> Engine::open(disk::Disk& disk, std::string directory, EngineOptions options) {
  std::unique_ptr<Engine> engine(new Engine(options));
  auto log = co_await blocking(
      [&] { return DurableLog::open(disk, std::move(directory), engine->machine_, steady_now(), options.log); });
  engine->start_ = engine->machine_.start();
  engine->auth_enabled_ = engine->machine_.auth().enabled();
  engine->compacted_.set();
  engine->committer_ = std::make_unique<Committer>(
      std::move(log), [self = engine.get()](Committer::Batch& batch) { self->apply(batch); },
      [self = engine.get()](std::shared_ptr<SnapshotWriter> writer) { self->begin_snapshot(std::move(writer)); });
  co_return std::move(engine);
}

// ---- what all requests share

void Engine::fill_ids(etcdserverpb::ResponseHeader& header) const {
  header.set_cluster_id(start_.cluster_id());
  header.set_member_id(start_.member_id());
  header.set_raft_term(start_.term());
}

etcdserverpb::ResponseHeader Engine::header() {
  etcdserverpb::ResponseHeader header;
  fill_ids(header);
  std::lock_guard lock(mutex_);
  header.set_revision(machine_.store().revision());
  return header;
}

Result<> Engine::check_size(const google::protobuf::Message& request) const {
  if (request.ByteSizeLong() > options_.max_request_bytes) return fail(errors::request_too_large());
  return {};
}

namespace {

etcdserverpb::ResponseHeader& header_of(etcdserverpb::ResponseHeader& header) { return header; }
etcdserverpb::ResponseHeader& header_of(auto& response) { return *response.mutable_header(); }

}  // namespace

template <class Response>
Task<Response> Engine::commit(std::shared_ptr<Committer::Proposal> proposal) {
  auto committed = co_await with_timeout(options_.write_timeout, committer_->commit(proposal)).result();
  if (!committed && committed.error().code() == Code::kDeadlineExceeded) co_await errors::timeout();
  co_await std::move(committed);
  Response message = std::get<Response>(std::move(proposal->response()));
  fill_ids(header_of(message));
  co_return std::move(message);
}

// Looked at before an entry is logged: so that the quota bounds the log as well.
bool Engine::has_room(std::size_t more_bytes) {
  std::lock_guard lock(mutex_);
  return machine_.store().size_bytes() + more_bytes <= options_.quota_bytes;
}

Task<> Engine::refuse_for_space() {
  bool known = false;
  {
    std::lock_guard lock(mutex_);
    known = machine_.has_alarm(etcdserverpb::NOSPACE);
  }
  if (!known) {
    Entry entry;
    entry.mutable_alarm()->set_action(etcdserverpb::AlarmRequest::ACTIVATE);
    entry.mutable_alarm()->set_memberid(start_.member_id());
    entry.mutable_alarm()->set_alarm(etcdserverpb::NOSPACE);
    co_await commit<etcdserverpb::AlarmResponse>(std::move(entry));
  }
  co_await errors::no_space();
}

// ---- KV

Result<> Engine::find_more(const etcdserverpb::RangeRequest& request, std::size_t max_keys, FoundRange& found) {
  const Credentials credentials = this->credentials();
  std::lock_guard lock(mutex_);
  auto allowed = permit(credentials, [&](const AccessCheck& access) { return access.check(request); });
  return allowed ? machine_.find_more(request, max_keys, found) : allowed;
}

Task<FoundRange> Engine::find(const etcdserverpb::RangeRequest* request) {
  co_await check(*request);
  FoundRange found;
  co_await find_more(*request, kRangeStep, found);
  while (found.result.rest) {
    co_await yield();
    Result<> more = find_more(*request, kRangeStep, found);
    if (!more && more.error() == errors::compacted() && request->revision() <= 0) {
      // Whoever asks for the newest state gets it, in the worst case at once.
      found = {};
      more = find_more(*request, 0, found);
    }
    co_await std::move(more);
  }
  co_return std::move(found);
}

Task<etcdserverpb::RangeResponse> Engine::range(etcdserverpb::RangeRequest request) {
  auto response = to_response(request, co_await find(&request));
  fill_ids(*response.mutable_header());
  co_return std::move(response);
}

Task<etcdserverpb::PutResponse> Engine::put(etcdserverpb::PutRequest request) {
  co_await check(request);
  co_await check_size(request);
  const std::size_t more_bytes = request.key().size() + request.value().size();
  Entry entry;
  *entry.mutable_put() = std::move(request);
  co_await authorize(entry);
  if (!has_room(more_bytes)) co_await refuse_for_space();
  co_return co_await commit<etcdserverpb::PutResponse>(std::move(entry));
}

Task<etcdserverpb::DeleteRangeResponse> Engine::delete_range(etcdserverpb::DeleteRangeRequest request) {
  co_await check(request);
  co_await check_size(request);
  Entry entry;
  *entry.mutable_delete_range() = std::move(request);
  co_await authorize(entry);
  co_return co_await commit<etcdserverpb::DeleteRangeResponse>(std::move(entry));
}

Task<etcdserverpb::TxnResponse> Engine::txn(etcdserverpb::TxnRequest request) {
  co_await check(request, options_.max_txn_operations);
  if (is_read_only(request)) {
    const Credentials credentials = this->credentials();
    Result<etcdserverpb::TxnResponse> read = fail(errors::stopped());
    {
      std::lock_guard lock(mutex_);
      Result<> allowed = permit(credentials, [&](const AccessCheck& access) { return access.check(request); });
      if (allowed) {
        read = machine_.read(request);
      } else {
        read = fail(std::move(allowed));
      }
    }
    etcdserverpb::TxnResponse response = co_await std::move(read);
    fill_ids(*response.mutable_header());
    co_return std::move(response);
  }
  co_await check_size(request);
  Entry entry;
  *entry.mutable_txn() = std::move(request);
  co_await authorize(entry);
  if (can_put(entry.txn()) && !has_room(entry.txn().ByteSizeLong())) co_await refuse_for_space();
  co_return co_await commit<etcdserverpb::TxnResponse>(std::move(entry));
}

void Engine::txn_later(etcdserverpb::TxnRequest request) {
  Entry entry;
  *entry.mutable_txn() = std::move(request);
  committer_->submit(std::move(entry));
}

Task<etcdserverpb::CompactionResponse> Engine::compact(etcdserverpb::CompactionRequest request) {
  const bool physical = request.physical();
  Entry entry;
  *entry.mutable_compaction() = request;
  co_await authorize(entry);
  auto response = co_await commit<etcdserverpb::CompactionResponse>(std::move(entry));
  if (physical) co_await compacted_.wait();
  co_return std::move(response);
}

// ---- leases

LeaseId Engine::unused_lease_id() {
  std::lock_guard lock(mutex_);
  while (true) {
    const auto id = static_cast<LeaseId>(random_u64() >> 1);
    if (id != kNoLease && !machine_.leases().contains(id)) return id;
  }
}

Task<etcdserverpb::LeaseGrantResponse> Engine::lease_grant(etcdserverpb::LeaseGrantRequest request) {
  Entry entry;
  *entry.mutable_lease_grant() = request;
  co_await authorize(entry);
  if (!has_room(0)) co_await refuse_for_space();
  if (request.id() == kNoLease) entry.mutable_lease_grant()->set_id(unused_lease_id());
  co_return co_await commit<etcdserverpb::LeaseGrantResponse>(std::move(entry));
}

Task<etcdserverpb::LeaseRevokeResponse> Engine::lease_revoke(etcdserverpb::LeaseRevokeRequest request) {
  Entry entry;
  *entry.mutable_lease_revoke() = request;
  co_await authorize(entry);
  co_return co_await commit<etcdserverpb::LeaseRevokeResponse>(std::move(entry));
}

Task<etcdserverpb::LeaseKeepAliveResponse> Engine::lease_keep_alive(etcdserverpb::LeaseKeepAliveRequest request) {
  etcdserverpb::LeaseKeepAliveResponse response;
  *response.mutable_header() = header();
  response.set_id(request.id());
  const Credentials credentials = this->credentials();
  Result<> allowed;
  bool due = false;
  bool has_checkpoint = false;
  {
    std::lock_guard lock(mutex_);
    const auto now = steady_now();
    allowed = permit(credentials, [&](const AccessCheck& access) { return access.check_lease_change(request.id()); });
    if (allowed) {
      const auto time_to_live = machine_.renew_lease(request.id(), now);
      response.set_ttl(time_to_live.value_or(std::chrono::seconds(0)).count());
      due = !time_to_live && machine_.leases().is_due(request.id(), now);
      has_checkpoint = time_to_live && machine_.leases().has_checkpoint(request.id());
    }
  }
  co_await std::move(allowed);
  if (due) co_await revoke_ended(request.id());
  if (has_checkpoint) {
    Entry entry;
    entry.mutable_lease_checkpoints()->add_leases()->set_id(request.id());
    co_await commit<etcdserverpb::ResponseHeader>(std::move(entry));
  }
  co_return std::move(response);
}

// Whoever comes first revokes it; the other finds it gone.
Task<> Engine::revoke_ended(LeaseId lease) {
  Entry entry;
  entry.mutable_lease_revoke()->set_id(lease);
  auto revoked = co_await commit<etcdserverpb::LeaseRevokeResponse>(std::move(entry)).result();
  if (!revoked && revoked.error().code() != Code::kNotFound) co_await std::move(revoked);
}

Result<etcdserverpb::LeaseTimeToLiveResponse> Engine::lease_time_to_live(
    const etcdserverpb::LeaseTimeToLiveRequest& request) {
  const Credentials credentials = this->credentials();
  etcdserverpb::LeaseTimeToLiveResponse response;
  *response.mutable_header() = header();
  response.set_id(request.id());
  response.set_ttl(-1);
  std::lock_guard lock(mutex_);
  Result<> allowed = permit(
      credentials, [&](const AccessCheck& access) { return access.check_lease_look(request.id(), request.keys()); });
  if (!allowed) return fail(std::move(allowed));
  const auto status = machine_.leases().status(request.id(), steady_now());
  if (!status) return response;
  response.set_ttl(status->remaining.count());
  response.set_grantedttl(status->granted.count());
  if (request.keys())
    for (std::string& key : machine_.leases().keys(request.id())) response.add_keys(std::move(key));
  return response;
}

Result<etcdserverpb::LeaseLeasesResponse> Engine::lease_leases() {
  const Credentials credentials = this->credentials();
  etcdserverpb::LeaseLeasesResponse response;
  *response.mutable_header() = header();
  std::lock_guard lock(mutex_);
  const std::vector<LeaseId> ids = machine_.leases().ids();
  Result<> allowed = permit(credentials, [&](const AccessCheck& access) { return access.check_lease_list(ids); });
  if (!allowed) return fail(std::move(allowed));
  for (const LeaseId id : ids) response.add_leases()->set_id(id);
  return response;
}

// ---- users and roles

Task<etcdserverpb::ResponseHeader> Engine::change_auth(storage::AuthCommand command) {
  co_await check_size(command);
  Entry entry;
  *entry.mutable_auth() = std::move(command);
  // First, so that nobody else has passwords hashed.
  co_await authorize(entry);
  *entry.mutable_auth() = co_await without_password(std::move(*entry.mutable_auth()));
  co_return co_await commit<etcdserverpb::ResponseHeader>(std::move(entry));
}

// ---- maintenance

Task<etcdserverpb::AlarmResponse> Engine::alarm(etcdserverpb::AlarmRequest request) {
  if (request.action() == etcdserverpb::AlarmRequest::GET) {
    co_await require_name();
    etcdserverpb::AlarmResponse response;
    *response.mutable_header() = header();
    std::lock_guard lock(mutex_);
    fill_alarms(machine_.alarms(), *response.mutable_alarms());
    co_return std::move(response);
  }
  if (request.memberid() == 0) request.set_memberid(start_.member_id());
  Entry entry;
  *entry.mutable_alarm() = request;
  co_await authorize(entry);
  co_return co_await commit<etcdserverpb::AlarmResponse>(std::move(entry));
}

etcdserverpb::StatusResponse Engine::status() {
  etcdserverpb::StatusResponse response;
  *response.mutable_header() = header();
  response.set_version(std::string(kEtcdVersion));
  response.set_leader(start_.member_id());
  response.set_raftterm(start_.term());
  response.set_raftindex(committer_->last_index());
  response.set_raftappliedindex(committer_->last_index());
  response.set_dbsizequota(static_cast<std::int64_t>(options_.quota_bytes));
  response.set_storageversion(std::string(kEtcdClusterVersion));
  response.mutable_downgradeinfo()->set_enabled(false);
  std::lock_guard lock(mutex_);
  response.set_dbsize(static_cast<std::int64_t>(machine_.store().size_bytes()));
  response.set_dbsizeinuse(static_cast<std::int64_t>(machine_.store().size_bytes()));
  for (const auto& [member, kind] : machine_.alarms())
    response.add_errors(fmt::format("memberID:{} alarm:{} ", member, etcdserverpb::AlarmType_Name(kind)));
  return response;
}

Task<etcdserverpb::HashKVResponse> Engine::hash(etcdserverpb::HashKVRequest request) {
  etcdserverpb::HashKVResponse response;
  Revision at = request.revision();
  Result<> readable;
  {
    std::lock_guard lock(mutex_);
    readable = machine_.store().check_revision(at);
    if (at <= 0) at = machine_.store().revision();
    response.set_compact_revision(machine_.store().compact_revision());
    if (readable) ++pins_;
  }
  co_await std::move(readable);
  Defer unpin([this] {
    std::lock_guard lock(mutex_);
    --pins_;
    compaction_changed_.try_send(true);
  });
  std::uint32_t hash = MvccStore::kHashOfNothing;
  std::optional<std::string> next = "";
  while (next) {
    {
      std::lock_guard lock(mutex_);
      next = machine_.store().hash_step(*next, at, response.compact_revision(), kMaxSnapshotKeysPerStep, hash);
    }
    co_await yield();
  }
  // Clients know -1 as "never compacted".
  if (response.compact_revision() == 0) response.set_compact_revision(-1);
  *response.mutable_header() = header();
  response.set_hash(hash);
  response.set_hash_revision(at);
  co_return std::move(response);
}

std::set<etcdserverpb::AlarmType> Engine::alarms() {
  std::lock_guard lock(mutex_);
  std::set<etcdserverpb::AlarmType> kinds;
  for (const auto& [member, kind] : machine_.alarms()) kinds.insert(kind);
  return kinds;
}

Engine::Counts Engine::counts() {
  std::lock_guard lock(mutex_);
  const MvccStore& store = machine_.store();
  return {.revision = store.revision(),
          .compact_revision = store.compact_revision(),
          .keys = store.live_keys(),
          .store_bytes = store.size_bytes(),
          .quota_bytes = options_.quota_bytes,
          .queued_entries = committer_->queued_entries(),
          .leases = machine_.leases().size(),
          .watch_streams = hub_.streams(),
          .watchers = hub_.watchers(),
          .unsynced_watchers = hub_.unsynced_watchers(),
          .syncs = committer_->batches(),
          .entries = committer_->entries(),
          .log_bytes = committer_->log_bytes()};
}

std::unique_ptr<WatchSession> Engine::watch() { return std::make_unique<WatchSession>(*this); }

}  // namespace skerry::platform::etcd
