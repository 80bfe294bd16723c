// SPDX-License-Identifier: Apache-2.0
//
// Converts the state to and from etcd's database file, which `etcdctl snapshot save` writes and `etcdctl snapshot
// restore` reads. A store can thus migrate to or from a real etcd with its revisions, history and leases. Pure.
//
//   DatabaseExport database;
//   SnapshotSource source(machine, index);
//   while (auto step = source.next()) database.add(*std::move(step));
//   BoltWriter file(std::move(database).buckets());
//
//   import_database(*BoltReader::open(bytes), machine, now);
#pragma once

#include <memory>
#include <vector>

#include "platform/etcd/backup/bolt_file.h"
#include "platform/etcd/storage/snapshot_source.h"

namespace skerry::platform::etcd {

/// Gathers the steps of a SnapshotSource. It shares the versions with the store, so it costs a pointer for each.
class DatabaseExport {
 public:
  DatabaseExport();
  void add(SnapshotStep step);
  /// The buckets of etcd's database, in order. Membership is omitted because a restore assigns new members.
  std::vector<BoltBucket> buckets() &&;

 private:
  struct Contents;
  std::shared_ptr<Contents> contents_;
};

/// Loads an etcd 3 database into an empty machine. Returns DataLoss if it is corrupt or its contents are
/// inconsistent.
Result<> import_database(const BoltReader& database, StateMachine& machine, StateMachine::Time now);

}  // namespace skerry::platform::etcd
