// SPDX-License-Identifier: Apache-2.0
//
// One endpoint of a client, with its generated gRPC stubs, and the retry loop for unary calls.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "proto/etcd/kv.skerry.h"
#include "proto/etcd/lease.skerry.h"
#include "proto/etcd/maintenance.skerry.h"
#include "proto/etcd/watch.skerry.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/client/failover.h"
#include "skerry/etcd/client/login.h"
#include "skerry/etcd/errors.h"
#include "skerry/grpc/call.h"

namespace skerry::etcd {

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

/// Asks a member that has no leader to reject the call, where the member would otherwise stay silent.
template <class R>
Task<R> require_leader(Task<R> call) {
  return grpc::with_metadata(grpc::Metadata{{"hasleader", "true"}}, std::move(call));
}

/// Makes the call with the token of the client's user, and tells which one that is. `*token` stays unset if the login
/// does not succeed.
template <class R>
Task<R> Client::in_users_name(std::size_t at, Task<R> call, std::optional<std::string>* token) {
  *token = co_await this->token(at);
  co_return co_await with_token(**token, std::move(call));
}

/// Makes a call, and makes it again on the next endpoint where that is safe, until it succeeds, fails for good, or the
/// time is over. The error is then that of the last attempt.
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
    // A server that does not take the token has done nothing: whatever it was, it can be asked again with a new one.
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
      co_await std::move(result).error().with_detail("endpoint", member(at).name);
    }
    co_await sleep(wait);
  }
}

}  // namespace skerry::etcd
