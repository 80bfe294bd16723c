// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/election.h"

#include <map>

#include "skerry/etcd/mirror.h"

namespace skerry::etcd {
namespace {

// Candidates in arrival order; the first is the leader.
class Candidates {
 public:
  void apply(MirrorUpdate update) {
    if (update.kind == MirrorUpdate::Kind::kAll) queue_.clear();
    for (KeyValue& candidate : update.key_values) put(std::move(candidate));
    for (Event& event : update.events) {
      std::erase_if(queue_, [&](const auto& entry) { return entry.second.key == event.key_value.key; });
      if (event.type == Event::Type::kPut) put(std::move(event.key_value));
    }
  }
  std::optional<KeyValue> leader() const {
    return queue_.empty() ? std::nullopt : std::optional(queue_.begin()->second);
  }

 private:
  void put(KeyValue candidate) { queue_[candidate.create_revision] = std::move(candidate); }
  std::map<Revision, KeyValue> queue_;
};

}  // namespace

Task<> follow_leader(std::shared_ptr<Client> client, std::string name, LeaderHandler handler) {
  Candidates candidates;
  std::optional<KeyValue> told;
  bool first = true;
  co_await mirror(client, {.keys = KeyRange::prefix(name + "/")}, [&](MirrorUpdate update) -> Task<> {
    candidates.apply(std::move(update));
    std::optional<KeyValue> leader = candidates.leader();
    if (!std::exchange(first, false) && leader == told) co_return;
    told = leader;
    co_await handler(std::move(leader));
  });
}

Task<> proclaim(std::shared_ptr<Client> client, LockHeld held, std::string value) {
  Txn txn;
  txn.when(create_revision_of(held.key) == held.token)
      .then(Operation::put(held.key, std::move(value), {.lease = held.lease}));
  const TxnResult result = co_await client->commit(txn);
  if (!result.succeeded) co_await Error::failed_precondition("{} is no longer the leader", held.key).as_server_fault();
}

}  // namespace skerry::etcd
