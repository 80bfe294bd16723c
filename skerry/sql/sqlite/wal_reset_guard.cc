// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/internal/wal_reset_guard.h"

#include <sqlite3.h>

#include <cstdint>
#include <memory>
#include <optional>

namespace skerry::sql::internal {
namespace {

// Takes the place of the methods of one database file, which owns it.
class WalResetGuard : public sqlite3_io_methods {
 public:
  explicit WalResetGuard(sqlite3_file* guarded)
      : sqlite3_io_methods(*guarded->pMethods), file_(guarded), inner_(guarded->pMethods) {
    xShmLock = [](sqlite3_file* file, int first, int count, int flags) {
      if (flags == kTake) return of(file)->take(first, count);
      if (flags == kRelease) return of(file)->release(first, count);
      return of(file)->pass_on(first, count, flags);
    };
    xClose = [](sqlite3_file* file) {
      const std::unique_ptr<WalResetGuard> guard(of(file));
      file->pMethods = guard->inner_;
      return file->pMethods->xClose(file);
    };
  }

 private:
  static constexpr int kTake = SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE;
  static constexpr int kRelease = SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE;
  // All versions of SQLite share these locks and offsets: https://sqlite.org/walformat.html.
  static constexpr int kWriteLock = 0;
  static constexpr int kCheckpointLock = 1;
  static constexpr int kCopyLock = 3;  // read lock 0
  static constexpr int kIndexRegionBytes = 32'768;
  static constexpr int kSaltOffsetBytes = 32;

  static WalResetGuard* of(sqlite3_file* file) {
    return static_cast<WalResetGuard*>(const_cast<sqlite3_io_methods*>(file->pMethods));
  }

  int pass_on(int first, int count, int flags) const { return inner_->xShmLock(file_, first, count, flags); }

  // A restart takes read locks 1 to 4 at once.
  bool is_restart_by_commit(int first, int count) const {
    return !is_checkpointing_ && first == kCopyLock + 1 && first + count == SQLITE_SHM_NLOCK;
  }

  // Each restart changes the salt. Like SQLite, this reads it while others may write it.
  __attribute__((no_sanitize("thread"))) std::optional<std::uint64_t> salt() const {
    volatile void* index = nullptr;
    if (inner_->xShmMap(file_, 0, kIndexRegionBytes, 0, &index) != SQLITE_OK || index == nullptr) return std::nullopt;
    const std::uint64_t value = static_cast<volatile std::uint64_t*>(index)[kSaltOffsetBytes / sizeof(std::uint64_t)];
    inner_->xShmBarrier(file_);
    return value;
  }

  int take(int first, int count) {
    if (is_restart_by_commit(first, count)) return take_with_checkpoint_lock(first, count);
    if (const int code = pass_on(first, count, kTake); code != SQLITE_OK) return code;
    if (first == kWriteLock) is_writing_ = true;
    if (first == kCheckpointLock) {
      is_checkpointing_ = true;
      first_salt_ = salt();
    }
    // From here on, the lock prevents a restart. A checkpoint with the write lock took that before it read the log.
    if (first == kCopyLock && !is_writing_ && (!first_salt_ || first_salt_ != salt())) {
      pass_on(first, count, kRelease);
      return SQLITE_BUSY;
    }
    return SQLITE_OK;
  }

  int take_with_checkpoint_lock(int first, int count) const {
    if (const int code = pass_on(kCheckpointLock, 1, kTake); code != SQLITE_OK) return code;
    const int code = pass_on(first, count, kTake);
    if (code != SQLITE_OK) pass_on(kCheckpointLock, 1, kRelease);
    return code;
  }

  int release(int first, int count) {
    const int code = pass_on(first, count, kRelease);
    if (is_restart_by_commit(first, count)) pass_on(kCheckpointLock, 1, kRelease);
    if (first == kWriteLock) is_writing_ = false;
    if (first == kCheckpointLock) is_checkpointing_ = false;
    return code;
  }

  sqlite3_file* file_;
  const sqlite3_io_methods* inner_;
  bool is_writing_ = false;
  bool is_checkpointing_ = false;
  std::optional<std::uint64_t> first_salt_;
};

}  // namespace

void guard_wal_resets(sqlite3* connection) {
  sqlite3_file* file = nullptr;
  sqlite3_file_control(connection, "main", SQLITE_FCNTL_FILE_POINTER, static_cast<void*>(&file));
  // Without shared memory, connections cannot share a log.
  if (file == nullptr || file->pMethods == nullptr || file->pMethods->iVersion < 2) return;
  file->pMethods = std::make_unique<WalResetGuard>(file).release();
}

}  // namespace skerry::sql::internal
