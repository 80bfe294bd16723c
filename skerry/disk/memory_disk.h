// SPDX-License-Identifier: Apache-2.0
//
// MemoryDisk is an in-memory Disk with fault injection. A crash can lose unsynced data, entirely or sector by sector;
// the disk can also fill up, fail to sync, or corrupt bytes.
//
//   MemoryDisk disk;
//   disk.crash_after(12);        // the twelfth change from now on is the last one
//   run_store_until_it_fails(disk);
//   disk.restart(seed);          // the state after a power cycle
//
// Crash model: each 512-byte sector written since a file's last sync has either its new or its old content (zeros if
// the file was shorter), and the file may be truncated. Only a prefix of a directory's unsynced changes survives.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "skerry/disk/disk.h"

namespace skerry::disk {

class MemoryDisk final : public Disk {
 public:
  MemoryDisk() = default;

  /// Lets this many more changes (appends, syncs, truncations, creations, renames, removals) succeed. The next change
  /// and all later calls fail with UNAVAILABLE until a restart.
  void crash_after(int changes);
  bool crashed() const;
  /// Simulates a power cycle; the seed determines which unsynced data is lost. Open files fail afterwards.
  void restart(std::uint32_t seed);
  /// Simulates a killed process: all written data survives, synced or not. Open files fail afterwards.
  void restart_process();

  /// Makes the next `count` file syncs fail with INTERNAL. Their data is lost at the next restart.
  void fail_syncs(int count);
  /// Makes the next `count` removals fail with INTERNAL and remove nothing.
  void fail_removals(int count);
  /// Limits the total size of all files. An append beyond the limit writes what fits and fails with RESOURCE_EXHAUSTED.
  void set_capacity(std::uint64_t bytes);
  /// Returns the total size of all files, including reserved space.
  std::uint64_t used_bytes() const;
  /// Durably flips the bits in `mask` of one byte. Precondition: the byte exists.
  void corrupt(const std::string& path, std::uint64_t offset, unsigned char mask);

  /// Returns the number of successful file syncs.
  int syncs() const;
  /// Returns the number of successful changes.
  int changes() const;

  Result<std::unique_ptr<File>> create(const std::string& path) override;
  Result<std::unique_ptr<File>> open(const std::string& path) override;
  Result<std::string> read(const std::string& path, std::uint64_t offset, std::size_t max_bytes) override;
  Result<std::unique_ptr<Reader>> open_reader(const std::string& path) override;
  Result<std::uint64_t> size(const std::string& path) override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> remove(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& directory) override;
  Result<> create_directories(const std::string& directory) override;
  Result<> sync_directory(const std::string& directory) override;

 private:
  struct Inode {
    std::string current;
    std::string durable;
    bool sync_failed = false;
    std::uint64_t epoch = 0;
  };
  using Names = std::map<std::string, std::shared_ptr<Inode>>;
  // A change to a directory entry: its new inode, or null if the entry is removed.
  struct NameChange {
    std::string path;
    std::shared_ptr<Inode> inode;
  };
  class MemoryFile;
  class MemoryReader;

  // The following functions require the mutex.
  bool is_crashed() const { return changes_left_ == 0; }
  Result<> begin_change();
  Result<std::shared_ptr<Inode>> find(const std::string& path) const;
  void change_names(std::vector<NameChange> changes);
  std::uint64_t count_bytes() const;
  std::uint64_t room() const;
  void forget_open_files();
  static std::string after_crash(const Inode& inode, std::mt19937& random);

  mutable std::mutex mutex_;  // guards the members below
  Names names_;
  Names durable_names_;
  std::vector<std::vector<NameChange>> pending_;  // each element is applied atomically
  std::optional<int> changes_left_;
  int failing_syncs_ = 0;
  int failing_removals_ = 0;
  std::optional<std::uint64_t> capacity_;
  int syncs_ = 0;
  int changes_ = 0;
  std::uint64_t epoch_ = 0;
};

}  // namespace skerry::disk
