// SPDX-License-Identifier: Apache-2.0
//
// with_session runs work that depends on a lease, such as a registration or a lock. It grants the lease, renews it
// until the body has ended, and revokes it on every exit path. If the lease is lost, the body is cancelled, because the
// keys that it relies on are gone.
//
//   co_await etcd::with_session(client, {.ttl = 5s}, [&](etcd::Session& session) -> Task<> {
//     co_await client->put("here", "me", {.lease = session.lease()});
//     co_await work();
//   });
#pragma once

#include <chrono>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/client.h"

namespace skerry::etcd {

struct SessionOptions {
  /// How long the lease outlives a killed process. Servers raise the TTL to their minimum, which is 2 s by default in
  /// etcd.
  std::chrono::seconds ttl{5};
  /// The timeout for revoking the lease at the end. If the revocation fails, the lease expires on its own.
  std::chrono::milliseconds revoke_timeout{1'000};
};

/// Valid during the body of with_session.
class Session {
 public:
  explicit Session(Lease lease) : lease_(lease) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  LeaseId lease() const { return lease_.id; }
  /// The TTL that the server granted.
  std::chrono::seconds ttl() const { return lease_.ttl; }

 private:
  Lease lease_;
};

namespace internal {
/// Revokes the lease even if the caller is cancelled, and ignores errors.
Task<> revoke_quietly(std::shared_ptr<Client> client, LeaseId lease, std::chrono::milliseconds limit);

template <class T, class F>
Task<> store_value(F& body, Session& session, std::optional<skerry::internal::Stored<T>>& value) {
  if constexpr (std::is_void_v<T>) {
    co_await body(session);
    value.emplace();
  } else {
    value.emplace(co_await body(session));
  }
}

/// Runs body(session) while renewing the lease and returns its value. Fails if the lease is lost.
template <class T, class F>
Task<T> run_in_session(std::shared_ptr<Client> client, Session& session, std::chrono::steady_clock::time_point granted,
                       F& body) {
  std::optional<skerry::internal::Stored<T>> value;
  const Lease lease{.id = session.lease(), .ttl = session.ttl()};
  Result<> ended = co_await skerry::internal::with_upkeep(store_value<T>(body, session, value), [&] {
                     return client->keep_alive(lease, granted);
                   }).result();
  if (!value) co_await std::move(ended);
  if constexpr (!std::is_void_v<T>) co_return *std::move(value);
}
}  // namespace internal

/// Runs body(session) under a new lease and returns the body's value. Fails with the body's error, an is_lease_lost()
/// error, or the error from granting the lease.
template <class F>
auto with_session(std::shared_ptr<Client> client, SessionOptions options, F body) ->
    typename std::invoke_result_t<F&, Session&> {
  using T = typename std::invoke_result_t<F&, Session&>::value_type;
  const auto granted = steady_now();
  Lease lease = co_await client->grant(options.ttl);
  Session session(lease);
  co_return co_await finally(internal::run_in_session<T>(client, session, granted, body),
                             [&] { return internal::revoke_quietly(client, lease.id, options.revoke_timeout); },
                             {.timeout = options.revoke_timeout, .prefer_cancellation = true});
}

}  // namespace skerry::etcd
