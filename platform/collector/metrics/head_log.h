// SPDX-License-Identifier: Apache-2.0
//
// HeadLog is the write-ahead log of one head. Unlike disk::Wal it does not sync each record: a record survives a
// process crash at once, and a power failure after the next sync(). Each record is its length (u32), its CRC-32C (u32)
// and its bytes; the first one names the format and the service.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "platform/collector/metrics/head.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector::tsdb {

/// Not thread-safe.
class HeadLog {
 public:
  /// Creates the file with the first append.
  HeadLog(disk::Disk& disk, std::string path, std::string service);

  /// Replays the intact records into `head`. Fails with DATA_LOSS if the file has no valid start.
  static Result<std::unique_ptr<HeadLog>> recover(disk::Disk& disk, std::string path, Head& head);

  /// After a failure, the record is not in the log, and later appends may succeed.
  Result<> append(std::string_view record);
  Result<> sync();
  bool exists() const { return exists_; }
  /// Whether somebody else has deleted the file.
  bool is_deleted() const;

  const std::string& path() const { return path_; }
  const std::string& service() const { return service_; }
  std::uint64_t bytes() const { return bytes_; }
  /// How much recover() discarded.
  std::uint64_t torn_bytes() const { return torn_bytes_; }
  /// Whether that was more than the last record. Such a log should be replaced, because it cannot replay new series.
  bool was_damaged() const { return was_damaged_; }

 private:
  Result<> salvage(const disk::Reader& file, std::uint64_t size, Head& head);
  Result<> prepare_file();

  disk::Disk& disk_;
  const std::string path_;
  std::string service_;
  std::unique_ptr<disk::File> file_;
  std::uint64_t bytes_ = 0;
  std::uint64_t torn_bytes_ = 0;
  bool was_damaged_ = false;
  bool exists_ = false;
  /// The file may be longer than bytes_.
  bool needs_truncation_ = false;
  bool needs_sync_ = false;
  bool needs_directory_sync_ = false;
};

}  // namespace skerry::platform::collector::tsdb
