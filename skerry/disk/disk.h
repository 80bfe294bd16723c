// SPDX-License-Identifier: Apache-2.0
//
// Disk is the file system interface of the stores, so that the same code runs on a real disk (posix_disk.h) and on an
// in-memory one that loses unsynced data (memory_disk.h). File contents are durable after File::sync; creating,
// renaming or removing a file is durable after sync_directory.
//
//   auto file = disk.create("data/log");
//   if (!file) return fail(std::move(file));
//   if (Result<> written = (*file)->append("record"); !written) return written;
//   if (Result<> synced = (*file)->sync(); !synced) return synced;
//   return disk.sync_directory("data");
//
// All calls block, so run them on the blocking pool (skerry/async/blocking.h). Paths use '/' as the separator.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::disk {

/// A file open for appending, with no other writer. The destructor closes the file without syncing it.
class File {
 public:
  File() = default;
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  virtual ~File() = default;

  /// Appends the bytes. After an error, any part of them may have been written.
  virtual Result<> append(std::string_view bytes) = 0;
  /// Makes all appended bytes durable. After an error, the state of the bytes since the last successful sync is
  /// unknown, and retrying does not help: the kernel may have dropped them.
  virtual Result<> sync() = 0;
  /// Preallocates `size` zero bytes after the end, which later appends overwrite. This speeds up sync(), which then has
  /// no change of file size to persist. Unused zeros are visible to readers and after reopening; truncate() removes
  /// them. After an error, nothing is reserved.
  virtual Result<> reserve(std::uint64_t size) = 0;
  /// Truncates the file to `size` bytes. Durable after sync().
  virtual Result<> truncate(std::uint64_t size) = 0;
};

/// A file open for random-access reads. Thread-safe, also while the file is being written. Keeps reading the same file
/// after it is renamed, replaced or removed.
class Reader {
 public:
  Reader() = default;
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  virtual ~Reader() = default;

  /// Fills `out` with the bytes at `offset`. Fails with OUT_OF_RANGE if the file is too short.
  virtual Result<> read(std::uint64_t offset, std::span<char> out) const = 0;
  /// A non-blocking read() from the page cache. Returns false if the read would block, might block, or fails; call
  /// read() in that case. `out` may then be partly filled.
  virtual bool read_cached(std::uint64_t offset, std::span<char> out) const = 0;
};

/// Disk is thread-safe; File is not.
class Disk {
 public:
  Disk() = default;
  Disk(const Disk&) = delete;
  Disk& operator=(const Disk&) = delete;
  virtual ~Disk() = default;

  /// Creates a file. Fails with ALREADY_EXISTS if the path exists.
  virtual Result<std::unique_ptr<File>> create(const std::string& path) = 0;
  /// Opens an existing file for appending. Fails with NOT_FOUND if it is missing.
  virtual Result<std::unique_ptr<File>> open(const std::string& path) = 0;
  /// Reads `max_bytes` bytes at `offset`, or fewer at the end of the file.
  virtual Result<std::string> read(const std::string& path, std::uint64_t offset, std::size_t max_bytes) = 0;
  /// Opens an existing file for reading. Fails with NOT_FOUND if it is missing.
  virtual Result<std::unique_ptr<Reader>> open_reader(const std::string& path) = 0;
  virtual Result<std::uint64_t> size(const std::string& path) = 0;
  /// Replaces `to` if it exists. Durable after sync_directory.
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove(const std::string& path) = 0;
  /// Returns the sorted names (not paths) of the files in the directory.
  virtual Result<std::vector<std::string>> list(const std::string& directory) = 0;
  /// Creates the directory and any missing parents.
  virtual Result<> create_directories(const std::string& directory) = 0;
  virtual Result<> sync_directory(const std::string& directory) = 0;
};

}  // namespace skerry::disk
