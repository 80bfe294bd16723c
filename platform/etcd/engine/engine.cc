// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/engine/engine.h"

#include <sys/random.h>

#include <algorithm>
#include <array>

#include "platform/etcd/backup/database_file.h"
#include "platform/etcd/engine/watch_session.h"
#include "platform/etcd/protocol/errors.h"
#include "platform/etcd/protocol/request_check.h"
#include "platform/etcd/protocol/version.h"
#include "skerry/async/blocking.h"
#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/encoding.h"
#include "skerry/base/ids.h"

namespace skerry::platform::etcd {
namespace {

using storage::Entry;

etcdserverpb::ResponseHeader& header_of(etcdserverpb::ResponseHeader& header) { return header; }
etcdserverpb::ResponseHeader& header_of(auto& response) { return *response.mutable_header(); }

constexpr std::size_t kTokenBytes = 16;

// random_u64 is not cryptographically secure.
std::string new_token() {
  std::array<char, kTokenBytes> bytes{};
  SKERRY_CHECK(getrandom(bytes.data(), bytes.size(), 0) == kTokenBytes,
               "getrandom() failed to fill an authentication token");
  return hex_encode({bytes.data(), bytes.size()});
}

// Maximum leases revoked per batch; the rest wait for the next one.
constexpr std::size_t kMaxRevocations = 500;
// Leases that are checkpointed in one entry.
constexpr std::size_t kMaxCheckpoints = 1000;
// Changes freed in one compaction step, under the lock.
constexpr std::size_t kCompactStep = 2000;

}  // namespace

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

// ---- common request handling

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

template <class Response>
Task<Response> Engine::commit(std::shared_ptr<Committer::Proposal> proposal) {
  auto committed = co_await with_timeout(options_.write_timeout, committer_->commit(proposal)).result();
  if (!committed && committed.error().code() == Code::kDeadlineExceeded) {
    committer_->metrics().failed.increment();
    co_await errors::timeout();
  }
  co_await std::move(committed);
  Response message = std::get<Response>(std::move(proposal->response()));
  fill_ids(header_of(message));
  co_return std::move(message);
}

// Checked before an entry is logged, so that the quota also bounds the log.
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
      // A read of the latest state must not fail because of a compaction: retry it in a single step.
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

// Races with the expiry loop, so the lease may already be revoked.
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
  // Authorize first, so that unauthorized clients cannot trigger expensive hashing.
  co_await authorize(entry);
  *entry.mutable_auth() = co_await without_password(std::move(*entry.mutable_auth()));
  co_return co_await commit<etcdserverpb::ResponseHeader>(std::move(entry));
}

// ---- maintenance

Task<etcdserverpb::AlarmResponse> Engine::alarm(etcdserverpb::AlarmRequest request) {
  if (request.action() == etcdserverpb::AlarmRequest::GET) {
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
  // Clients interpret -1 as "never compacted".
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

Task<std::unique_ptr<BoltWriter>> Engine::export_database() {
  std::unique_ptr<SnapshotSource> source;
  {
    std::lock_guard lock(mutex_);
    source = std::make_unique<SnapshotSource>(machine_, committer_->last_index());
    ++pins_;
  }
  DatabaseExport database;
  {
    const Defer unpin([this] {
      std::lock_guard lock(mutex_);
      --pins_;
      compaction_changed_.try_send(true);
    });
    while (true) {
      std::optional<SnapshotStep> step;
      {
        std::lock_guard lock(mutex_);
        step = source->next();
      }
      if (!step) break;
      database.add(*std::move(step));
      co_await yield();
    }
  }
  // The export shares ownership of its versions, so compaction can resume.
  co_return co_await blocking([&] { return std::make_unique<BoltWriter>(std::move(database).buckets()); });
}

// ---- authentication and authorization

Result<storage::Caller> Engine::identify(const Credentials& credentials) {
  storage::Caller caller;
  if (!machine_.auth().enabled()) return caller;
  if (!credentials.token.empty()) {
    const std::string* user = tokens_.find(credentials.token, steady_now());
    if (user == nullptr) return fail(errors::invalid_auth_token());
    caller.set_user(*user);
  } else {
    caller.set_user(std::string(credentials.certificate_name));
  }
  if (!caller.user().empty()) caller.set_auth_revision(machine_.auth().revision());
  return caller;
}

Result<> Engine::authorize(storage::Entry& entry) {
  if (!auth_enabled_.load(std::memory_order_acquire)) return {};
  const Credentials credentials = credentials_of_call();
  std::lock_guard lock(mutex_);
  if (!machine_.auth().enabled()) return {};
  auto caller = identify(credentials);
  if (!caller) return fail(std::move(caller));
  *entry.mutable_caller() = *std::move(caller);
  return machine_.access_of(entry.caller()).check(entry);
}

Result<> Engine::require_root() {
  return read_auth([](const AuthStore& auth, const storage::Caller& caller) { return auth.check_root(caller); });
}

// Runs after an auth command is applied. Deleting a user or changing a password invalidates that user's tokens.
void Engine::follow_auth(const storage::AuthCommand& command) {
  auth_enabled_.store(machine_.auth().enabled(), std::memory_order_release);
  if (command.has_disable()) tokens_.clear();
  if (command.has_user_delete()) tokens_.drop_user(command.user_delete().name());
  if (command.has_user_change_password()) tokens_.drop_user(command.user_change_password().name());
}

// ---- passwords

// Returns the hash in base64, as the API represents it.
Task<std::string> Engine::hashed(std::string password) {
  const auto hash = [&] { return blocking([&] { return hash_password(password, options_.bcrypt_cost); }); };
  co_return base64_encode(co_await passwords_(hash));
}

Task<storage::AuthCommand> Engine::without_password(storage::AuthCommand command) {
  if (command.has_user_add()) {
    auto& request = *command.mutable_user_add();
    if (!request.options().no_password()) request.set_hashedpassword(co_await hashed(request.password()));
    request.clear_password();
  }
  if (command.has_user_change_password()) {
    auto& request = *command.mutable_user_change_password();
    // A request without a password may carry a hash instead.
    if (!request.password().empty()) request.set_hashedpassword(co_await hashed(request.password()));
    request.clear_password();
  }
  co_return std::move(command);
}

Result<Engine::KnownPassword> Engine::password_of(const std::string& user) {
  std::lock_guard lock(mutex_);
  const AuthStore& auth = machine_.auth();
  if (!auth.enabled()) return fail(errors::auth_not_enabled());
  const storage::AuthUser* known = auth.find_user(user);
  if (known == nullptr) return KnownPassword{.auth_revision = auth.revision()};
  if (known->options().no_password()) return fail(errors::user_without_password());
  return KnownPassword{.hash = known->password_hash(), .auth_revision = auth.revision()};
}

// An unknown user takes as long as a wrong password, which prevents user enumeration.
Task<bool> Engine::is_password(std::string password, std::string hash) {
  co_return co_await passwords_([&] {
    return blocking([&] {
      if (!hash.empty()) return is_password_of(hash, password);
      std::ignore = hash_password(password, options_.bcrypt_cost);
      return false;
    });
  });
}

// Returns nullopt if users or roles have changed since `auth_revision`.
std::optional<std::string> Engine::assign_token(const std::string& user, std::uint64_t auth_revision) {
  std::string token = new_token();
  std::lock_guard lock(mutex_);
  if (!machine_.auth().enabled() || machine_.auth().revision() != auth_revision) return std::nullopt;
  tokens_.add(token, user, steady_now());
  return token;
}

Task<std::string> Engine::authenticate(std::string user, std::string password) {
  if (const FixedLogin* fixed = fixed_login()) co_return co_await fixed->authenticate(user, password);
  while (true) {
    const KnownPassword known = co_await password_of(user);
    if (!co_await is_password(password, known.hash)) co_await errors::auth_failed();
    if (auto token = assign_token(user, known.auth_revision)) co_return *std::move(token);
    // This user's password may have changed; check again.
  }
}

// ---- background work
//
// Applying batches, and the loops that run() starts. Each loop sleeps until it has work; none polls.

Task<> Engine::run() {
  co_await with_scope([this](Scope& scope) -> Task<> {
    scope.go([this] { return run_leases(); });
    scope.go([this] { return run_compaction(); });
    scope.go([this] { return run_snapshots(); });
    scope.go([this] { return run_catch_up(); });
    scope.go([this] { return run_progress(); });
    co_await committer_->run();
  });
}

void Engine::apply(Committer::Batch& batch) {
  bool grants = false;
  std::vector<Event> events;
  std::lock_guard lock(mutex_);
  const auto now = steady_now();
  for (const auto& proposal : batch) {
    StateMachine::Applied applied = machine_.apply(proposal->entry, now);
    std::ranges::move(applied.events, std::back_inserter(events));
    grants |= proposal->entry.has_lease_grant();
    if (proposal->entry.has_auth() && applied.response) follow_auth(proposal->entry.auth());
    proposal->outcome.emplace(std::move(applied.response));
  }
  hub_.publish(events);
  if (grants) leases_changed_.try_send(true);
  if (machine_.store().compaction_pending()) compacted_.reset();
  if (compaction_due(machine_.store(), options_.compaction) || machine_.store().compaction_pending())
    compaction_changed_.try_send(true);
}

// ---- leases

Task<> Engine::run_leases() {
  while (true) {
    std::vector<LeaseId> due;
    std::optional<LeaseTable::Time> next;
    {
      std::lock_guard lock(mutex_);
      due = machine_.take_due_leases(steady_now(), kMaxRevocations);
      write_checkpoints(machine_.take_lease_checkpoints(steady_now(), kMaxCheckpoints));
      next = machine_.leases().next_due();
    }
    if (!due.empty()) {
      co_await revoke_due(std::move(due));
      continue;
    }
    std::optional<bool> changed;
    if (next) {
      co_await select(leases_changed_.on_receive(changed), after(*next - steady_now()));
    } else {
      co_await leases_changed_.receive();
    }
  }
}

Task<> Engine::revoke_due(std::vector<LeaseId> due) {
  // Revoke concurrently to share one sync. A lease whose revocation fails becomes due again later.
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const LeaseId id : due) {
      scope.go([this, id]() -> Task<> {
        Entry entry;
        entry.mutable_lease_revoke()->set_id(id);
        std::ignore = co_await committer_->commit(Committer::propose(std::move(entry))).result();
      });
    }
    co_return;
  });
}

// Called under the mutex, so that checkpoints are logged before the renewals that clear them.
void Engine::write_checkpoints(const std::vector<LeaseTable::Checkpoint>& checkpoints) {
  if (checkpoints.empty()) return;
  Entry entry;
  for (const auto& [id, remaining] : checkpoints) {
    auto& lease = *entry.mutable_lease_checkpoints()->add_leases();
    lease.set_id(id);
    lease.set_remaining_seconds(remaining.count());
  }
  // Losing a checkpoint is safe: the lease gets more time after a restart, never less.
  committer_->submit(std::move(entry));
}

// ---- compaction

Task<> Engine::run_compaction() {
  while (true) {
    co_await compaction_changed_.receive();
    std::optional<Revision> due;
    bool pending = true;
    while (pending) {
      {
        std::lock_guard lock(mutex_);
        // While pinned, do nothing; releasing a pin wakes this loop.
        pending = pins_ == 0 && machine_.compact_step(kCompactStep);
        if (!machine_.store().compaction_pending()) compacted_.set();
        due = compaction_due(machine_.store(), options_.compaction);
      }
      co_await yield();
    }
    if (!due) continue;
    Entry entry;
    entry.mutable_compaction()->set_revision(*due);
    // Fails if a client has compacted further in the meantime.
    std::ignore = co_await committer_->commit(Committer::propose(std::move(entry))).result();
  }
}

// ---- snapshots

// Called between batches, when the state reflects the last log entry.
void Engine::begin_snapshot(std::shared_ptr<SnapshotWriter> writer) {
  std::lock_guard lock(mutex_);
  const std::uint64_t index = writer->index();
  pending_snapshot_ = PendingSnapshot{std::move(writer), std::make_unique<SnapshotSource>(machine_, index)};
  ++pins_;
  snapshot_pending_.try_send(true);
}

Task<> Engine::run_snapshots() {
  while (true) {
    co_await snapshot_pending_.receive();
    PendingSnapshot snapshot;
    {
      std::lock_guard lock(mutex_);
      snapshot = *std::exchange(pending_snapshot_, std::nullopt);
    }
    auto written = co_await write_snapshot(std::move(snapshot.writer), std::move(snapshot.source)).result();
    {
      std::lock_guard lock(mutex_);
      --pins_;
    }
    compaction_changed_.try_send(true);
    committer_->snapshot_finished(written && *written);
  }
}

Task<bool> Engine::write_snapshot(std::shared_ptr<SnapshotWriter> writer, std::unique_ptr<SnapshotSource> source) {
  while (true) {
    std::optional<SnapshotStep> step;
    {
      std::lock_guard lock(mutex_);
      step = source->next();
    }
    if (!step) break;
    co_await blocking([&]() -> Result<> {
      for (const std::string& chunk : step->encode())
        if (auto added = writer->add(chunk); !added) return added;
      return {};
    });
  }
  co_await blocking([&] { return writer->finish(); });
  co_return true;
}

// ---- watchers

Task<> Engine::run_catch_up() {
  while (true) {
    co_await catch_up_pending_.receive();
    for (bool pending = true; pending;) {
      {
        std::lock_guard lock(mutex_);
        hub_.catch_up();
        pending = hub_.catch_up_pending();
      }
      co_await yield();
    }
  }
}

Task<> Engine::run_progress() {
  while (true) {
    std::optional<WatchHub::Time> next;
    {
      std::lock_guard lock(mutex_);
      hub_.tick(steady_now());
      next = hub_.next_tick();
    }
    std::optional<bool> changed;
    if (next) {
      co_await select(progress_changed_.on_receive(changed), after(*next - steady_now()));
    } else {
      co_await progress_changed_.receive();
    }
  }
}

}  // namespace skerry::platform::etcd
