// SPDX-License-Identifier: Apache-2.0
//
// ServiceLogs is the files of one service. Each batch of lines is appended to the head file as a small uncompressed
// block. A full head is sealed: its lines become one compressed block in the newest segment file, and the head is
// deleted. Segments are the unit of eviction. A file is named after the sequence number of its first line.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/logs/log_file.h"
#include "platform/collector/logs/log_query.h"
#include "platform/collector/storage/file_remover.h"
#include "platform/collector/storage/stored_service.h"

namespace skerry::platform::collector {

inline constexpr std::string_view kHeadSuffix = ".head";
inline constexpr std::string_view kSegmentSuffix = ".blocks";

/// Adjacent blocks that a query reads in one go, after it has released the store's lock.
struct BlockRun {
  std::string service;
  std::string path;
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
  /// That of the first block, with the ranges of times and sequence numbers widened to those of all.
  BlockHeader header;
};

/// Not thread-safe.
class ServiceLogs final : public StoredService {
 public:
  ServiceLogs(disk::Disk& disk, FileRemover& remover, std::string directory, std::string service,
              std::uint64_t quota_bytes, std::chrono::nanoseconds retention);

  /// Takes over a recovered file, or deletes it if it is a head that has been sealed. Precondition: the file has a
  /// block; segments come first, and oldest first.
  void adopt(LogFile file);

  /// Sizes the files from now on.
  void set_quota(std::uint64_t bytes) { quota_bytes_ = bytes; }
  /// The size in memory of the lines that the head still takes.
  std::size_t room() const;
  /// Appends an uncompressed block to the head.
  Result<> append(std::string_view block);
  Result<> seal();
  /// Seals the head if it is old or read-only.
  void seal_if_due(std::int64_t now);

  std::uint64_t bytes() const override { return segment_bytes_ + (head_ ? head_->bytes() : 0); }
  Time last_written() const override;
  std::chrono::milliseconds age_of_oldest(Time now) const override;
  bool is_oldest_deleted() const override;
  Result<std::uint64_t> remove_oldest(IfStuck if_stuck) override;

  /// Adds the blocks whose headers admit the query.
  void plan(const LogQuery& query, std::vector<BlockRun>& runs) const;
  /// The compressed block with this line, if it still exists.
  std::optional<BlockRun> find_sealed(std::uint64_t sequence) const;
  /// Oldest first, and the head last.
  std::vector<const LogFile*> files() const;

  bool empty() const { return segments_.empty() && !head_; }
  std::uint64_t lines() const { return segment_lines_ + (head_ ? head_->lines() : 0); }

 private:
  Result<> append_sealed(std::string_view block);
  Result<> append_to(LogFile& file, std::string_view block, bool sync);
  LogFile file_for(std::string_view block, std::string_view suffix) const;
  BlockRun run_of(const LogFile& file, const PlacedBlock& block) const;
  void count_segments();

  disk::Disk& disk_;
  FileRemover& remover_;
  const std::string directory_;
  std::uint64_t quota_bytes_;
  const std::int64_t retention_;
  /// No file is without blocks.
  std::deque<LogFile> segments_;
  std::optional<LogFile> head_;
  std::uint64_t segment_bytes_ = 0;
  std::uint64_t segment_lines_ = 0;
};

}  // namespace skerry::platform::collector
