// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/client.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "proto/etcd/kv.skerry.h"
#include "proto/etcd/lease.skerry.h"
#include "proto/etcd/maintenance.skerry.h"
#include "proto/etcd/watch.skerry.h"

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/client/failover.h"
#include "skerry/etcd/client/lease_clock.h"
#include "skerry/etcd/client/login.h"
#include "skerry/etcd/client/watch_tracker.h"
#include "skerry/etcd/client/wire.h"
#include "skerry/etcd/errors.h"
#include "skerry/grpc/call.h"
#include "skerry/grpc/pipe.h"

namespace skerry::etcd {

namespace pb = etcdserverpb;

/// One endpoint with its generated gRPC stubs.
struct Client::Member {
  explicit Member(const Endpoint& endpoint)
      : name(endpoint.name),
        channel(endpoint.channel),
        kv(endpoint.channel),
        watch(endpoint.channel),
        lease(endpoint.channel),
        maintenance(endpoint.channel) {}

  std::string name;
  std::shared_ptr<grpc::Channel> channel;
  etcdserverpb::KVClient kv;
  etcdserverpb::WatchClient watch;
  etcdserverpb::LeaseClient lease;
  etcdserverpb::MaintenanceClient maintenance;
};

namespace {

/// Asks a member that has no leader to reject the call, where the member would otherwise stay silent.
template <class R>
Task<R> require_leader(Task<R> call) {
  return grpc::with_metadata(grpc::Metadata{{"hasleader", "true"}}, std::move(call));
}

}  // namespace

// Makes the call with the user's auth token and stores that token in `*token`, which stays unset if the login fails.
template <class R>
Task<R> Client::in_users_name(std::size_t at, Task<R> call, std::optional<std::string>* token) {
  *token = co_await this->token(at);
  co_return co_await with_token(**token, std::move(call));
}

// Retries a call on the next endpoint, where that is safe, until it succeeds, fails permanently or times out. Fails
// with the error of the last attempt.
template <class R>
Task<R> Client::call(Repeat repeat, std::function<Task<R>(Member&)> attempt, Limit limit) {
  auto deadline = steady_now() + options_.call_timeout;
  Backoff backoff(options_.backoff);
  bool has_new_token = false;
  for (;;) {
    const std::size_t at = current();
    const auto started = steady_now();
    std::optional<std::string> token;
    Task<R> task = attempt(member(at));
    // A rejected write can be retried; a write that times out cannot.
    if (repeat == Repeat::kIfNotExecuted) task = require_leader(std::move(task));
    if (login_) task = in_users_name(at, std::move(task), &token);
    if (limit == Limit::kAttemptTimeout) {
      task = with_deadline(std::min(deadline, started + options_.attempt_timeout), std::move(task));
    }
    Result<R> result = co_await std::move(task).result();
    if (result) co_return *std::move(result);
    // Here call_timeout limits only the pauses between attempts.
    if (limit == Limit::kCallersDeadline) deadline += steady_now() - started;
    // A server that rejects the token has executed nothing, so any request can be retried with a new token.
    if (token && is_token_refused(result.error()) && !std::exchange(has_new_token, true)) {
      login_->forget(*token);
      continue;
    }
    const bool other_endpoint = is_endpoints_fault(result.error());
    if (other_endpoint) leave(at);
    const auto wait = backoff.next();
    const bool login_failed = login_ && !token;
    const bool again = other_endpoint && (repeat == Repeat::kSafe || login_failed || was_not_executed(result.error()));
    if (!again || steady_now() + wait >= deadline) {
      co_await std::move(result).error().with_detail("endpoint", member(at).name).as_server_fault();
    }
    co_await sleep(wait);
  }
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is public
Client::Client(std::vector<Endpoint> endpoints, ClientOptions options) : options_(std::move(options)) {
  SKERRY_CHECK(!endpoints.empty(), "etcd::Client requires at least one endpoint");
  if (!options_.user.empty()) login_ = std::make_unique<Login>(options_.user, options_.password);
  members_.reserve(endpoints.size());
  for (const Endpoint& endpoint : endpoints) members_.push_back(std::make_unique<Member>(endpoint));
}

Client::~Client() = default;

// Returns an empty token if no user is configured.
Task<std::string> Client::token(std::size_t at) {
  if (!login_) co_return std::string();
  co_return co_await login_->token(member(at).channel);
}

// Decides whether a stream reconnects. A rejected token is replaced on the next attempt.
bool Client::is_worth_another_try(const Error& error, const std::string& token) {
  if (!login_ || !is_token_refused(error)) return is_transient(error);
  login_->forget(token);
  return true;
}

Task<RangeResult> Client::range(KeyRange keys, RangeOptions options) {
  pb::RangeResponse response = co_await call<pb::RangeResponse>(
      Repeat::kSafe, [request = wire::range_request(keys, options)](Member& at) { return at.kv.Range(request); });
  co_return wire::range_result(std::move(response));
}

Task<std::optional<KeyValue>> Client::get(std::string key, Revision revision) {
  RangeResult found = co_await range(KeyRange::single(std::move(key)), {.revision = revision});
  if (found.key_values.empty()) co_return std::nullopt;
  co_return std::move(found.key_values.front());
}

Task<RangeResult> Client::list(KeyRange keys) {
  RangeOptions options{.limit = kListPage};
  RangeResult all = co_await range(keys, options);
  // Later pages are read at the first page's revision, so that the result is consistent.
  options.revision = all.header.revision;
  // An open-ended range stays open-ended; a single key never has a second page.
  for (bool more = all.more; more && !all.key_values.empty();) {
    keys.key = all.key_values.back().key + '\0';
    RangeResult piece = co_await range(keys, options);
    more = piece.more && !piece.key_values.empty();
    for (KeyValue& found : piece.key_values) all.key_values.push_back(std::move(found));
  }
  all.more = false;
  co_return std::move(all);
}

Task<PutResult> Client::put(std::string key, std::string value, PutOptions options) {
  pb::PutResponse response = co_await call<pb::PutResponse>(
      Repeat::kIfNotExecuted, [request = wire::put_request(std::move(key), std::move(value), options)](Member& at) {
        return at.kv.Put(request);
      });
  co_return wire::put_result(std::move(response));
}

Task<DeleteResult> Client::remove(KeyRange keys, DeleteOptions options) {
  pb::DeleteRangeResponse response = co_await call<pb::DeleteRangeResponse>(
      Repeat::kIfNotExecuted,
      [request = wire::delete_request(keys, options)](Member& at) { return at.kv.DeleteRange(request); });
  co_return wire::delete_result(std::move(response));
}

Task<TxnResult> Client::commit(Txn txn) {
  const Repeat repeat = txn.is_read() ? Repeat::kSafe : Repeat::kIfNotExecuted;
  pb::TxnResponse response = co_await call<pb::TxnResponse>(
      repeat, [request = wire::txn_request(txn)](Member& at) { return at.kv.Txn(request); });
  co_return wire::txn_result(std::move(response));
}

Task<> Client::compact(Revision revision, bool wait_for_disk) {
  pb::CompactionRequest request;
  request.set_revision(revision);
  request.set_physical(wait_for_disk);
  co_await call<pb::CompactionResponse>(
      Repeat::kIfNotExecuted, [request](Member& at) { return at.kv.Compact(request); },
      wait_for_disk ? Limit::kCallersDeadline : Limit::kAttemptTimeout);
}

Task<MemberStatus> Client::status() {
  pb::StatusResponse response = co_await call<pb::StatusResponse>(
      Repeat::kSafe, [](Member& at) { return at.maintenance.Status(pb::StatusRequest()); });
  co_return MemberStatus{.header = wire::header(response.header()),
                         .version = response.version(),
                         .database_bytes = response.dbsize(),
                         .leader = response.leader()};
}

/// The state of a watch that survives reconnects.
struct Client::WatchRun {
  std::shared_ptr<const WatchOptions> options;
  Channel<std::shared_ptr<WatchBatch>> batches;
  WatchTracker tracker;
  /// A batch taken from the tracker but not yet delivered. Kept here so that a broken connection does not lose it.
  std::shared_ptr<WatchBatch> pending = nullptr;
  bool was_established = false;
  std::string token = {};

  Task<> hand_over() {
    if (!pending) co_return;
    co_await batches.send(pending);
    pending.reset();
  }
};

Task<> Client::watch(WatchOptions options, WatchHandler handler) {
  Channel<std::shared_ptr<WatchBatch>> batches(kMaxQueuedBatches);
  auto shared = std::make_shared<const WatchOptions>(std::move(options));
  std::optional<Error> end;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      Result<> ended = co_await read_watch(shared, batches).result();
      end = std::move(ended).error().as_server_fault();
      // The handler receives the queued batches before the error is returned.
      batches.close();
    });
    for (;;) {
      std::optional<std::shared_ptr<WatchBatch>> batch = co_await batches.receive();
      if (!batch) break;
      co_await handler(std::move(**batch));
    }
  });
  co_await std::move(*end);
}

// Keeps reconnecting until an error is permanent.
Task<> Client::read_watch(std::shared_ptr<const WatchOptions> options, Channel<std::shared_ptr<WatchBatch>> batches) {
  WatchRun run{.options = options, .batches = std::move(batches), .tracker = WatchTracker(*options)};
  Backoff backoff(options_.backoff);
  bool was_denied = false;
  for (;;) {
    const std::size_t at = current();
    run.was_established = false;
    const auto began = steady_now();
    Result<> ended = co_await read_watch_on(at, run).result();
    // etcd before 3.4.22 and 3.5.6 answers an expired token with "permission denied", so a denial counts only if the
    // next attempt, with a new token, is denied too.
    const bool had_new_token = was_denied && !run.was_established;
    was_denied = ended.error().code() == Code::kPermissionDenied;
    if (login_ && was_denied && !had_new_token) {
      login_->forget(run.token);
      co_await sleep(backoff.next());
      continue;
    }
    if (!is_worth_another_try(ended.error(), run.token)) co_await Error(ended.error());
    if (options->on_connection) options->on_connection(ended);
    leave(at);
    // A member in trouble may accept each watch and drop it at once.
    if (run.was_established && steady_now() - began > options_.backoff.max) backoff.reset();
    co_await sleep(backoff.next());
  }
}

// Reads from one connection. Always ends with an error.
Task<> Client::read_watch_on(std::size_t at, WatchRun& run) {
  co_await run.hand_over();
  run.token = co_await with_timeout(options_.attempt_timeout, token(at));
  grpc::Pipe<pb::WatchRequest> requests = grpc::make_pipe<pb::WatchRequest>(1);
  grpc::Pipe<pb::WatchResponse> responses = grpc::make_pipe<pb::WatchResponse>();
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      // require_leader makes a partitioned member end the stream instead of staying silent. The response pipe reports
      // the call's final status after the earlier responses.
      Task<> watch = member(at).watch.Watch_(std::move(requests.receiver), std::move(responses.sender));
      (void)co_await require_leader(with_token(run.token, std::move(watch))).result();
    });
    (void)co_await requests.sender.send(run.tracker.begin()).result();
    std::optional<pb::WatchResponse> response =
        co_await with_timeout(options_.attempt_timeout, responses.receiver.receive());
    while (response) {
      WatchTracker::Step step = co_await run.tracker.accept(*std::move(response));
      if (step.behind) {
        RangeResult now = co_await range(run.options->keys, {.limit = 1, .count_only = true});
        co_await run.tracker.check_store(now.header);
      }
      if (step.established) {
        run.was_established = true;
        if (run.options->on_connection) run.options->on_connection({});
      }
      if (step.batch) run.pending = std::make_shared<WatchBatch>(*std::move(step.batch));
      co_await run.hand_over();
      response = co_await responses.receiver.receive();
    }
    co_await Error::unavailable("the etcd member closed the watch stream");
  });
}

Task<Lease> Client::grant(std::chrono::seconds ttl, LeaseId id) {
  pb::LeaseGrantRequest request;
  request.set_ttl(ttl.count());
  request.set_id(id);
  // A retry may create a second lease. The unused one expires on its own.
  const Repeat repeat = id == 0 ? Repeat::kSafe : Repeat::kIfNotExecuted;
  pb::LeaseGrantResponse response =
      co_await call<pb::LeaseGrantResponse>(repeat, [request](Member& at) { return at.lease.LeaseGrant(request); });
  if (!response.error().empty()) co_await Error::unknown("{}", response.error());
  co_return Lease{.id = response.id(), .ttl = std::chrono::seconds(response.ttl())};
}

Task<> Client::revoke(LeaseId id) {
  pb::LeaseRevokeRequest request;
  request.set_id(id);
  co_await call<pb::LeaseRevokeResponse>(Repeat::kIfNotExecuted,
                                         [request](Member& at) { return at.lease.LeaseRevoke(request); });
}

Task<LeaseStatus> Client::time_to_live(LeaseId id, bool with_keys) {
  pb::LeaseTimeToLiveRequest request;
  request.set_id(id);
  request.set_keys(with_keys);
  pb::LeaseTimeToLiveResponse response = co_await call<pb::LeaseTimeToLiveResponse>(
      Repeat::kSafe, [request](Member& at) { return at.lease.LeaseTimeToLive(request); });
  LeaseStatus status{.id = response.id(),
                     .ttl = std::chrono::seconds(response.ttl()),
                     .granted_ttl = std::chrono::seconds(response.grantedttl()),
                     .keys = {}};
  for (std::string& key : *response.mutable_keys()) status.keys.push_back(std::move(key));
  co_return std::move(status);
}

Task<std::vector<LeaseId>> Client::leases() {
  pb::LeaseLeasesResponse response = co_await call<pb::LeaseLeasesResponse>(
      Repeat::kSafe, [](Member& at) { return at.lease.LeaseLeases(pb::LeaseLeasesRequest()); });
  std::vector<LeaseId> ids;
  for (const pb::LeaseStatus& lease : response.leases()) ids.push_back(lease.id());
  co_return std::move(ids);
}

Task<> Client::keep_alive(Lease lease, std::chrono::steady_clock::time_point granted) {
  LeaseClock clock(granted, lease.ttl);
  Backoff backoff(options_.backoff);
  for (;;) {
    const auto confirmed = clock.expires_at();
    const std::size_t at = current();
    std::string token;
    // Every step has a timeout, so this fails shortly after the lease expires at the latest.
    Result<> ended = co_await keep_alive_on(at, lease, clock, token).result();
    if (!ended && is_lease_lost(ended.error())) co_await Error(ended.error());
    if (clock.expired(steady_now())) co_await lease_not_renewed(lease.id);
    if (!ended && !is_worth_another_try(ended.error(), token)) co_await std::move(ended).error().as_server_fault();
    leave(at);
    if (clock.expires_at() != confirmed) backoff.reset();
    co_await sleep(backoff.next());
  }
}

// Renews over one connection until it fails, with one renewal in flight at a time.
Task<> Client::keep_alive_on(std::size_t at, Lease lease, LeaseClock& clock, std::string& token) {
  token = co_await with_timeout(clock.interval(), this->token(at));
  grpc::Pipe<pb::LeaseKeepAliveRequest> requests = grpc::make_pipe<pb::LeaseKeepAliveRequest>(1);
  grpc::Pipe<pb::LeaseKeepAliveResponse> responses = grpc::make_pipe<pb::LeaseKeepAliveResponse>(1);
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> {
      // The response pipe reports the call's final status.
      Task<> renewals = member(at).lease.LeaseKeepAlive(std::move(requests.receiver), std::move(responses.sender));
      (void)co_await with_token(token, std::move(renewals)).result();
    });
    pb::LeaseKeepAliveRequest request;
    request.set_id(lease.id);
    for (;;) {
      co_await sleep_until(clock.renew_at());
      const auto sent = steady_now();
      (void)co_await with_timeout(clock.interval(), requests.sender.send(request)).result();
      std::optional<pb::LeaseKeepAliveResponse> answer =
          co_await with_timeout(clock.interval(), responses.receiver.receive());
      if (!answer) co_await Error::unavailable("the etcd member closed the lease keep-alive stream");
      if (answer->ttl() <= 0) co_await lease_not_found();
      clock.renewed(sent, std::chrono::seconds(answer->ttl()));
    }
  });
}

}  // namespace skerry::etcd
