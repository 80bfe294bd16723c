// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/stored_data.h"

#include <algorithm>
#include <vector>

#include "platform/etcd/storage/durable_log.h"
#include "skerry/base/clock.h"

namespace skerry::platform::etcd {

Result<> check_stored_data(disk::Disk& disk, const std::string& directory) {
  StateMachine machine;
  auto opened = DurableLog::open(disk, directory, machine, steady_now());
  if (!opened) return fail(std::move(opened));
  return {};
}

Result<> revoke_stored_leases(disk::Disk& disk, const std::string& directory, std::string_view prefix) {
  StateMachine machine;
  auto opened = DurableLog::open(disk, directory, machine, steady_now());
  if (!opened) return fail(std::move(opened));
  const auto matches = [prefix](const std::string& key) { return key.starts_with(prefix); };
  std::vector<std::string> entries;
  for (const LeaseId lease : machine.leases().ids()) {
    if (std::ranges::none_of(machine.leases().keys(lease), matches)) continue;
    storage::Entry entry;
    entry.mutable_lease_revoke()->set_id(lease);
    entries.push_back(entry.SerializeAsString());
  }
  return (*opened)->append(entries);
}

Result<StoredKeys> read_stored_keys(disk::Disk& disk, const std::string& directory) {
  StateMachine machine;
  auto opened = DurableLog::open(disk, directory, machine, steady_now());
  if (!opened) return fail(std::move(opened));
  Result<MvccStore::RangeResult> all = machine.store().range(KeyRange::all(), {});
  if (!all) return fail(std::move(all));
  std::ranges::sort(all->kvs, {}, &KeyValue::mod_revision);
  StoredKeys keys{.has_authentication = machine.auth().enabled()};
  for (const KeyValuePointer& entry : all->kvs) {
    if (entry->lease == kNoLease) keys.lasting.emplace_back(entry->key, entry->value);
  }
  keys.leased = all->kvs.size() - keys.lasting.size();
  return keys;
}

}  // namespace skerry::platform::etcd
