// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/backup/database_file.h"
#include "platform/etcd/engine/engine.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"

namespace skerry::platform::etcd {

Task<std::unique_ptr<BoltWriter>> Engine::export_database() {
  std::unique_ptr<SnapshotSource> source;
  {
    std::lock_guard lock(mutex_);
    source = std::make_unique<SnapshotSource>(machine_, committer_->last_index());
    ++pins_;
  }
  DatabaseExport database;
  {
    const Defer unpin([this] {
      std::lock_guard lock(mutex_);
      --pins_;
      compaction_changed_.try_send(true);
    });
    while (true) {
      std::optional<SnapshotStep> step;
      {
        std::lock_guard lock(mutex_);
        step = source->next();
      }
      if (!step) break;
      database.add(*std::move(step));
      co_await yield();
    }
  }
  // What was gathered shares its versions with the store, so compaction may go on.
  co_return co_await blocking([&] { return std::make_unique<BoltWriter>(std::move(database).buckets()); });
}

}  // namespace skerry::platform::etcd
