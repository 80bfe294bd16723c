// SPDX-License-Identifier: Apache-2.0
//
// A distributed lock. Processes that request the same name run one at a time, in request order. The keys are compatible
// with `etcdctl lock`, `etcdctl elect` and the Go client's concurrency package, so all of these exclude each other.
//
// The lock ends when its lease is lost, and the holder finds out slightly later than the others. Protect anything that
// must not happen twice with the fencing token, which grows with every holder: pass the token to the resource you
// change, and have the resource reject smaller tokens.
//
//   co_await etcd::with_lock(client, {.name = "/shop/sweeper"}, [&](etcd::LockHeld held) -> Task<> {
//     co_await sweep(held.token);
//   });
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/etcd/session.h"

namespace skerry::etcd {

struct LockOptions {
  std::string name;
  /// The value that the holder publishes. In an election, it identifies the leader.
  std::string value = {};
  SessionOptions session{};
};

/// Passed to the body while the lock is held.
struct LockHeld {
  /// The holder's key.
  std::string key;
  /// The fencing token: the key's create revision, which is greater than that of every earlier holder.
  Revision token = 0;
  LeaseId lease = 0;
};

namespace internal {
/// Joins the lock's queue under the session's lease and waits for the lock.
Task<LockHeld> acquire_lock(std::shared_ptr<Client> client, LockOptions options, LeaseId lease);
/// Fails with an is_lease_lost() error when the key is deleted, because the next in the queue then goes ahead.
Task<> watch_lock(std::shared_ptr<Client> client, LockHeld held);
}  // namespace internal

/// Acquires the lock, runs body(held), and releases the lock on every exit path. Returns the body's value or error. If
/// the lease is lost while waiting for or holding the lock, cancels the body and fails with an is_lease_lost() error.
/// It does so too if the holder's key is deleted.
template <class F>
auto with_lock(std::shared_ptr<Client> client, LockOptions options, F body) ->
    typename std::invoke_result_t<F&, LockHeld> {
  using T = typename std::invoke_result_t<F&, LockHeld>::value_type;
  Task<T> running = with_session(client, options.session, [&](Session& session) -> Task<T> {
    LockHeld held = co_await internal::acquire_lock(client, options, session.lease());
    std::optional<skerry::internal::Stored<T>> value;
    LockHeld own = held;
    auto work = [&](Session&) { return body(std::move(own)); };
    Result<> ended = co_await skerry::internal::with_upkeep(internal::store_value<T>(work, session, value), [&] {
                       return internal::watch_lock(client, held);
                     }).result();
    if (!value) co_await std::move(ended);
    if constexpr (!std::is_void_v<T>) co_return *std::move(value);
  });
  if constexpr (std::is_void_v<T>) {
    co_await std::move(running);
  } else {
    co_return co_await std::move(running);
  }
}

/// Returns the holder of the named lock, or nullopt if the lock is free.
Task<std::optional<KeyValue>> lock_holder(std::shared_ptr<Client> client, std::string name);

}  // namespace skerry::etcd
