// SPDX-License-Identifier: Apache-2.0
//
// DurableLog persists the state machine. Opening rebuilds the machine from the newest snapshot and the log entries
// after it. Appending makes entries durable before they are applied. Periodic snapshots allow the log to be truncated.
//
//   StateMachine machine;
//   auto log = DurableLog::open(disk, "data", machine, now);
//   (*log)->append(entries);                    // durable; now apply them
//   if ((*log)->wants_snapshot()) take_snapshot(**log);
//
// All calls block on the disk. Not thread-safe. The disk and the machine must outlive the log.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "platform/etcd/engine_options.h"
#include "platform/etcd/state/state_machine.h"
#include "platform/etcd/storage/snapshot_file.h"
#include "skerry/disk/disk.h"
#include "skerry/disk/wal.h"

namespace skerry::platform::etcd {

class DurableLog {
 public:
  /// Creates the directory if needed, rebuilds the empty machine and writes a Start entry with the next term (and new
  /// random IDs on first use). Restarts lease timers from `now` (see LeaseTable::restart). Errors: DataLoss for a
  /// corrupt snapshot or log, and disk errors.
  static Result<std::unique_ptr<DurableLog>> open(disk::Disk& disk, std::string directory, StateMachine& machine,
                                                  StateMachine::Time now, LogLimits limits = {});
  DurableLog(const DurableLog&) = delete;
  DurableLog& operator=(const DurableLog&) = delete;

  /// Makes the entries, which are encoded storage::Entry messages, durable with one sync. Errors: those of Wal::append.
  Result<> append(std::span<const std::string> entries) { return wal_->append(entries); }
  /// The index of the last durable entry.
  std::uint64_t last_index() const { return wal_->next_index() - 1; }
  /// True when the log takes no more entries until it is opened again.
  bool broken() const { return wal_->broken(); }

  bool wants_snapshot() const;
  /// Begins a snapshot of the state after the last durable entry, which has been applied. The writer may be used on
  /// another thread while entries are appended (where the disk allows that).
  Result<std::unique_ptr<SnapshotWriter>> begin_snapshot();
  /// Drops the log entries that a finished snapshot covers.
  Result<> release_covered(const SnapshotWriter& finished);

  /// Bytes of the log and the snapshot.
  std::uint64_t size_bytes() const { return wal_->size_bytes() + snapshot_bytes_; }

 private:
  DurableLog(disk::Disk& disk, std::string directory, LogLimits limits)
      : disk_(disk), directory_(std::move(directory)), limits_(limits) {}
  Result<std::uint64_t> restore(StateMachine& machine, StateMachine::Time now);
  Result<> write_start(StateMachine& machine, StateMachine::Time now);

  disk::Disk& disk_;
  std::string directory_;
  LogLimits limits_;
  std::unique_ptr<disk::Wal> wal_;
  std::uint64_t snapshot_bytes_ = 0;
  std::uint64_t log_bytes_kept_ = 0;  // bytes of the log when the last snapshot was finished
};

}  // namespace skerry::platform::etcd
