// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles them; they are never run.
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/etcd/client.h"
#include "skerry/etcd/connect.h"
#include "skerry/etcd/election.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/key_range.h"
#include "skerry/etcd/lock.h"
#include "skerry/etcd/mirror.h"
#include "skerry/etcd/session.h"
#include "skerry/etcd/txn.h"
#include "skerry/etcd/watch.h"

namespace skerry::samples {

using namespace std::chrono_literals;

Task<> lead(etcd::LockHeld held);
Task<> connect_to(std::string leader);
Task<> register_again();
Task<> sweep(etcd::Revision token);
Task<> update_cache(etcd::MirrorUpdate update);
Task<> work();
Task<> handle(std::vector<etcd::Event> events);

Task<> client_sample() {
  std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
  co_await client->put("greeting", "hello");
  std::optional<etcd::KeyValue> found = co_await client->get("greeting");
}

Task<> connect_sample() {
  std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
}

Task<> election_sample(std::shared_ptr<etcd::Client> client) {
  co_await etcd::with_lock(client, {.name = "/shop/leader", .value = "shop-1"}, lead);  // a candidate
  co_await etcd::follow_leader(client, "/shop/leader", [&](std::optional<etcd::KeyValue> leader) -> Task<> {
    co_await connect_to(leader ? leader->value : "");
  });
}

Task<> errors_sample(Error error) {
  if (etcd::is_lease_lost(error)) co_await register_again();
}

Task<> key_range_sample(std::shared_ptr<etcd::Client> client) {
  co_await client->range(etcd::KeyRange::prefix("/skerry/services/"));
}

Task<> lock_sample(std::shared_ptr<etcd::Client> client) {
  co_await etcd::with_lock(client, {.name = "/shop/sweeper"},
                           [&](etcd::LockHeld held) -> Task<> { co_await sweep(held.token); });
}

Task<> mirror_sample(std::shared_ptr<etcd::Client> client) {
  co_await etcd::mirror(client, {.keys = etcd::KeyRange::prefix("/shop/")},
                        [&](etcd::MirrorUpdate update) -> Task<> { co_await update_cache(update); });
}

Task<> session_sample(std::shared_ptr<etcd::Client> client) {
  co_await etcd::with_session(client, {.ttl = 5s}, [&](etcd::Session& session) -> Task<> {
    co_await client->put("here", "me", {.lease = session.lease()});
    co_await work();
  });
}

Task<> txn_sample(std::shared_ptr<etcd::Client> client) {
  etcd::Txn txn;
  txn.when(etcd::version_of("lock") == 0)
      .then(etcd::Operation::put("lock", "me"))
      .otherwise(etcd::Operation::range("lock"));
  etcd::TxnResult result = co_await client->commit(txn);
  if (!result.succeeded) co_await Error::aborted("held by {}", result.range(0).key_values[0].value);
}

Task<> watch_sample(std::shared_ptr<etcd::Client> client, etcd::Revision revision) {
  co_await client->watch({.keys = etcd::KeyRange::prefix("/shop/"), .start_revision = revision + 1},
                         [&](etcd::WatchBatch batch) -> Task<> { co_await handle(batch.events); });
}

}  // namespace skerry::samples
