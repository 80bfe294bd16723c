// SPDX-License-Identifier: Apache-2.0
//
// Leader election. The holder of a named lock (lock.h) is the leader and identifies itself in the lock's value. The
// functions here let followers observe the leader and let the leader update that value. Compatible with `etcdctl elect`
// and the Go client.
//
//   co_await etcd::with_lock(client, {.name = "/shop/leader", .value = "shop-1"}, lead);  // a candidate
//   co_await etcd::follow_leader(client, "/shop/leader", [&](std::optional<etcd::KeyValue> leader) -> Task<> {
//     co_await connect_to(leader ? leader->value : "");
//   });
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/etcd/lock.h"

namespace skerry::etcd {

using LeaderHandler = std::function<Task<>(std::optional<KeyValue>)>;

/// Calls the handler with the current leader (nullopt if there is none), and again whenever the leader or its value
/// changes. Awaits each call; rapid changes are coalesced into the latest. Ends like mirror().
Task<> follow_leader(std::shared_ptr<Client> client, std::string name, LeaderHandler handler);

/// Updates the leader's value. Fails with FAILED_PRECONDITION if the caller is no longer the leader.
Task<> proclaim(std::shared_ptr<Client> client, LockHeld held, std::string value);

}  // namespace skerry::etcd
