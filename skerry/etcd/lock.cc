// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/lock.h"

#include "skerry/async/sleep.h"
#include "skerry/etcd/client/failover.h"
#include "skerry/etcd/errors.h"

namespace skerry::etcd {
namespace {

constexpr int kMaxEnterAttempts = 3;

// The transaction is idempotent, so it is retried even if its outcome is unknown, as after a leader change.
Task<TxnResult> enter_queue(std::shared_ptr<Client> client, Txn enter) {
  for (int attempt = 1;; ++attempt) {
    Result<TxnResult> entered = co_await client->commit(enter).result();
    if (entered || attempt == kMaxEnterAttempts || !is_endpoints_fault(entered.error())) {
      co_return co_await std::move(entered);
    }
  }
}

// Waits until the key is deleted, beginning after the revision at which it was seen.
Task<> wait_for_deletion(std::shared_ptr<Client> client, std::string key, Revision seen) {
  bool deleted = false;
  Result<> ended =
      co_await client
          ->watch({.keys = KeyRange::single(std::move(key)), .start_revision = seen + 1, .without_puts = true},
                  [&](WatchBatch batch) -> Task<> {
                    deleted = !batch.events.empty();
                    // The handler can only stop a watch by returning an error.
                    if (deleted) co_await Error::aborted("the watched lock key was deleted");
                  })
          .result();
  // If history was lost, the caller must recheck, just as after a deletion.
  if (!deleted && !is_history_lost(ended.error())) co_await std::move(ended);
}

}  // namespace

namespace internal {

Task<LockHeld> acquire_lock(std::shared_ptr<Client> client, LockOptions options, LeaseId lease) {
  const KeyRange queue = KeyRange::prefix(options.name + "/");
  LockHeld held{.key = fmt::format("{}/{:x}", options.name, lease), .lease = lease};
  Txn enter;
  enter.when(create_revision_of(held.key) == 0)
      .then(Operation::put(held.key, options.value, {.lease = lease}))
      .otherwise(Operation::range(held.key));
  TxnResult entered = co_await enter_queue(client, std::move(enter));
  held.token = entered.succeeded ? entered.header.revision : entered.range(0).key_values.at(0).create_revision;
  for (;;) {
    // Wait only for the immediate predecessor, so that an unlock wakes one waiter rather than all.
    RangeResult before = co_await client->range(queue, {.limit = 1,
                                                        .sort_order = SortOrder::kDescend,
                                                        .sort_target = SortTarget::kCreateRevision,
                                                        .max_create_revision = held.token - 1});
    if (before.key_values.empty()) break;
    co_await wait_for_deletion(client, before.key_values.front().key, before.header.revision);
  }
  // The wait may have outlasted the lease.
  std::optional<KeyValue> own = co_await client->get(held.key);
  if (!own || own->create_revision != held.token) co_await lease_not_found();
  co_return std::move(held);
}

Task<> watch_lock(std::shared_ptr<Client> client, LockHeld held) {
  // Whether an outage costs the lock is for the lease to say.
  for (Revision seen = held.token;;) {
    const Result<> watched = co_await wait_for_deletion(client, held.key, seen).result();
    const Result<RangeResult> now = co_await client->range(KeyRange::single(held.key)).result();
    if (now && (now->key_values.empty() || now->key_values.front().create_revision != held.token))
      co_await lease_not_found();
    if (now) seen = now->header.revision;
    if (!watched || !now) co_await sleep(std::chrono::seconds(1));
  }
}

}  // namespace internal

Task<std::optional<KeyValue>> lock_holder(std::shared_ptr<Client> client, std::string name) {
  RangeResult first = co_await client->range(
      KeyRange::prefix(name + "/"),
      {.limit = 1, .sort_order = SortOrder::kAscend, .sort_target = SortTarget::kCreateRevision});
  if (first.key_values.empty()) co_return std::nullopt;
  co_return std::move(first.key_values.front());
}

}  // namespace skerry::etcd
