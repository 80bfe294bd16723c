// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/registry_move.h"

#include <algorithm>

#include "platform/backup/discarding_disk.h"

namespace skerry::platform::data_move {
namespace {

// Other programs may share the cluster, so the target's keys outside this prefix matter only if the source has them.
constexpr const char* kOwnKeys = "/skerry/";
// Without it, a key that the target lacks has been deleted there, as when an API key is revoked.
constexpr const char* kUnfinishedKey = "/skerry/unfinished-move";

Error occupied_key(const std::string& key) {
  return Error::failed_precondition(
      "the target already holds data: the key {} is not as in the source. If a system uses this etcd, choose another; "
      "otherwise delete that key and those under {}",
      key, kOwnKeys);
}

}  // namespace

Task<RegistryMove::Values> RegistryMove::compare() const {
  Result<skerry::etcd::RangeResult> listed = co_await target_->list(skerry::etcd::KeyRange::prefix(kOwnKeys)).result();
  if (!listed) {
    co_return std::move(listed).error().annotate(
        "cannot read the target; check --etcd, its TLS flags and SKERRY_ETCD_USER");
  }
  Values found;
  for (skerry::etcd::KeyValue& entry : listed->key_values) {
    if (entry.lease != 0) co_return occupied_key(entry.key);
    found.emplace(std::move(entry.key), std::move(entry.value));
  }
  const bool is_unfinished = found.erase(kUnfinishedKey) > 0;
  Values shared;
  for (const auto& [key, value] : source_.lasting) {
    if (!key.starts_with(kOwnKeys)) {
      std::optional<skerry::etcd::KeyValue> entry = co_await target_->get(key);
      if (entry) found.emplace(key, std::move(entry->value));
    }
    auto entry = found.extract(key);
    if (!entry) continue;
    if (entry.mapped() != value) co_return occupied_key(key);
    shared.insert(std::move(entry));
  }
  if (!found.empty()) co_return occupied_key(found.begin()->first);
  const auto is_own = [](const auto& entry) { return entry.first.starts_with(kOwnKeys); };
  if (is_unfinished || std::ranges::none_of(shared, is_own)) co_return shared;
  for (const auto& entry : source_.lasting) {
    if (!shared.contains(entry.first)) co_return occupied_key(entry.first);
  }
  co_return shared;
}

Task<> RegistryMove::check(std::string folder) {
  backup::DiscardingDisk disk;
  source_ = co_await platform::etcd::read_stored_keys(disk, folder);
  (void)co_await compare();
  if (source_.has_authentication) {
    report_.note("the registry's users, passwords and roles are not moved; create them with etcdctl");
  }
}

void RegistryMove::describe() const {
  report_.line(fmt::format("registry: would move {}, and leave out {} under leases",
                           counted(source_.lasting.size(), "key"), source_.leased));
}

// One key at a time keeps the order of their revisions, by which the configuration centre finds its newest schemas.
Task<> RegistryMove::copy() {
  const Values present = co_await compare();
  if (present.size() < source_.lasting.size()) (void)co_await target_->put(kUnfinishedKey, "");
  for (const auto& [key, value] : source_.lasting) {
    if (present.contains(key)) continue;
    skerry::etcd::Txn txn;
    txn.when(skerry::etcd::version_of(key) == 0).then(skerry::etcd::Operation::put(key, value));
    Result<skerry::etcd::TxnResult> put = co_await target_->commit(std::move(txn)).result();
    if (!put) co_await std::move(put).error().annotate("cannot write " + key);
  }
  const Values copied = co_await compare();
  if (copied.size() != source_.lasting.size()) {
    co_await Error::data_loss("the target has only {} of {} after the copy; stop whatever deletes them", copied.size(),
                              counted(source_.lasting.size(), "key"));
  }
  (void)co_await target_->remove(kUnfinishedKey);
  report_.line(fmt::format("registry: {} moved and compared, {} under leases left out", counted(copied.size(), "key"),
                           source_.leased));
}

}  // namespace skerry::platform::data_move
