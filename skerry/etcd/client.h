// SPDX-License-Identifier: Apache-2.0
//
// A client for the etcd v3 API that works with the embedded registry and with any etcd cluster. It fails over to
// another endpoint when one does not respond. Reads are retried until the timeout, but a write is retried only if it
// was certainly not executed. A write that fails with UNAVAILABLE or DEADLINE_EXCEEDED may therefore have taken effect.
// Create a client with connect() (connect.h).
//
//   std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
//   co_await client->put("greeting", "hello");
//   std::optional<etcd::KeyValue> found = co_await client->get("greeting");
//
// Server errors keep their code and message (errors.h). The caller's deadline and cancellation apply to every call.
// Thread-safe: tasks on all workers may share one client.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/task.h"
#include "skerry/etcd/txn.h"
#include "skerry/etcd/types.h"
#include "skerry/etcd/watch.h"
#include "skerry/resilience/backoff.h"

namespace skerry::grpc {
class Channel;
}

namespace skerry::etcd {

class LeaseClock;
class Login;

struct ClientOptions {
  /// The timeout for a call, including all its attempts.
  std::chrono::milliseconds call_timeout{5'000};
  /// The timeout for one attempt, after which the client moves to another endpoint.
  std::chrono::milliseconds attempt_timeout{2'000};
  /// The delay between attempts of calls, watches and lease renewals.
  BackoffPolicy backoff{};
  /// Credentials for servers that require authentication. The client logs in automatically, and again when needed.
  std::string user = {};
  std::string password = {};
};

/// The status that a cluster member reports.
struct MemberStatus {
  ResponseHeader header;
  std::string version;
  std::int64_t database_bytes = 0;
  std::uint64_t leader = 0;
};

class Client {
 public:
  struct Endpoint {
    /// Used in error messages, for example "127.0.0.1:2379".
    std::string name;
    std::shared_ptr<grpc::Channel> channel;
  };
  /// Precondition: at least one endpoint.
  explicit Client(std::vector<Endpoint> endpoints, ClientOptions options = {});
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // KV ----------------------------------------------------------------------------------------------------------------

  /// Returns the key's value and revisions, or nullopt if the key does not exist. Revision 0 is the latest.
  Task<std::optional<KeyValue>> get(std::string key, Revision revision = 0);
  /// Returns the keys in the range. Fails with OUT_OF_RANGE for a compacted or future revision.
  Task<RangeResult> range(KeyRange keys, RangeOptions options = {});
  /// Returns all keys in the range at a single revision. Fetches pages of kListPage keys to limit the response size.
  Task<RangeResult> list(KeyRange keys);
  static constexpr std::int64_t kListPage = 500;

  /// Sets the key. Fails with NOT_FOUND for an unknown lease.
  Task<PutResult> put(std::string key, std::string value, PutOptions options = {});
  /// Deletes the keys in the range.
  Task<DeleteResult> remove(KeyRange keys, DeleteOptions options = {});
  /// Deletes the key.
  Task<DeleteResult> remove(std::string key, DeleteOptions options = {}) {
    return remove(KeyRange::single(std::move(key)), options);
  }
  /// Executes the transaction.
  Task<TxnResult> commit(Txn txn);
  /// Discards the history before `revision`. Fails with OUT_OF_RANGE for a compacted or future revision. With
  /// `wait_for_disk`, the call can take minutes and is limited only by the caller's deadline.
  Task<> compact(Revision revision, bool wait_for_disk = false);

  // Watch -------------------------------------------------------------------------------------------------------------

  /// Delivers every change of the keys to the handler, in order and exactly once, and awaits each call. If the
  /// connection breaks, reconnects (to another endpoint if there is one) and resumes at the same revision. Keeps
  /// retrying while no endpoint is reachable.
  ///
  /// Runs until cancelled or until it fails: with the handler's error, with the server's error if the watch is
  /// rejected, or with an is_history_lost() error if the required history is gone (see mirror.h).
  Task<> watch(WatchOptions options, WatchHandler handler);

  // Lease -------------------------------------------------------------------------------------------------------------

  /// Creates a lease with at least this TTL. If `id` is 0, the server chooses one. Fails with FAILED_PRECONDITION if
  /// the id is in use.
  Task<Lease> grant(std::chrono::seconds ttl, LeaseId id = 0);
  /// Revokes a lease and deletes its keys. Fails with NOT_FOUND for an unknown lease.
  Task<> revoke(LeaseId id);
  /// Returns the remaining time of a lease. `ttl` is negative for an unknown lease.
  Task<LeaseStatus> time_to_live(LeaseId id, bool with_keys = false);
  Task<std::vector<LeaseId>> leases();
  /// Renews the lease every third of its TTL until cancelled. Fails with an is_lease_lost() error if the server no
  /// longer knows the lease or confirms no renewal for a whole TTL. `granted` is the time at which the grant request
  /// was sent. with_session() (session.h) calls this for you.
  Task<> keep_alive(Lease lease, std::chrono::steady_clock::time_point granted);

  // Maintenance -------------------------------------------------------------------------------------------------------

  /// Returns the status of the current endpoint.
  Task<MemberStatus> status();

  const ClientOptions& options() const { return options_; }

 private:
  struct Member;
  struct WatchRun;
  enum class Repeat : std::uint8_t { kSafe, kIfNotExecuted };
  /// What limits the wait for a response.
  enum class Limit : std::uint8_t { kAttemptTimeout, kCallersDeadline };

  template <class R>
  Task<R> in_users_name(std::size_t at, Task<R> call, std::optional<std::string>* token);
  Task<std::string> token(std::size_t at);
  bool is_worth_another_try(const Error& error, const std::string& token);
  template <class R>
  Task<R> call(Repeat repeat, std::function<Task<R>(Member&)> attempt, Limit limit = Limit::kAttemptTimeout);
  Task<> read_watch(std::shared_ptr<const WatchOptions> options, Channel<std::shared_ptr<WatchBatch>> batches);
  Task<> read_watch_on(std::size_t at, WatchRun& run);
  Task<> keep_alive_on(std::size_t at, Lease lease, LeaseClock& clock, std::string& token);
  /// The index of the current endpoint. leave() moves to the next one, unless another call already has.
  std::size_t current() const { return current_.load(std::memory_order_relaxed); }
  Member& member(std::size_t index) { return *members_[index % members_.size()]; }
  void leave(std::size_t index) {
    current_.compare_exchange_strong(index, (index + 1) % members_.size(), std::memory_order_relaxed);
  }

  const ClientOptions options_;
  std::unique_ptr<Login> login_;  // null without a user
  std::vector<std::unique_ptr<Member>> members_;
  std::atomic<std::size_t> current_{0};
};

}  // namespace skerry::etcd
