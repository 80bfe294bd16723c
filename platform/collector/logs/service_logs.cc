// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/service_logs.h"

#include <fmt/core.h>

#include <algorithm>

namespace skerry::platform::collector {
namespace {

constexpr std::uint64_t kMaxHeadLineBytes = 1024 * 1024;
constexpr std::size_t kMaxHeadBlocks = 1024;
constexpr std::int64_t kMaxHeadAge = std::chrono::nanoseconds(std::chrono::hours(1)).count();
// Eviction and expiry delete whole files, so a file spans at most this fraction of the quota and of the retention.
constexpr std::int64_t kFilesPerService = 8;
constexpr std::uint64_t kMaxLogSegmentBytes = 64 * 1024 * 1024;

bool header_admits(const BlockHeader& header, const LogQuery& query) {
  return header.max_time >= query.from && header.min_time < query.to && header.last_sequence > query.after_sequence &&
         header.max_severity >= query.min_severity;
}

// As after a run or a restore by another user.
bool is_read_only(disk::Disk& disk, const LogFile& file) {
  const Result<std::unique_ptr<disk::File>> opened = disk.open(file.path());
  return !opened && opened.error().code() == Code::kPermissionDenied;
}

StoredService::Time last_arrival_in(const LogFile& file) {
  return StoredService::Time(std::chrono::nanoseconds(file.blocks().back().header.arrival_time));
}

}  // namespace

ServiceLogs::ServiceLogs(disk::Disk& disk, FileRemover& remover, std::string directory, std::string service,
                         std::uint64_t quota_bytes, std::chrono::nanoseconds retention)
    : StoredService(std::move(service)),
      disk_(disk),
      remover_(remover),
      directory_(std::move(directory)),
      quota_bytes_(quota_bytes),
      retention_(retention.count()) {}

void ServiceLogs::adopt(LogFile file) {
  if (file.path().ends_with(kSegmentSuffix)) {
    segments_.push_back(std::move(file));
    count_segments();
    return;
  }
  const std::uint64_t sealed = segments_.empty() ? 0 : segments_.back().blocks().back().header.last_sequence;
  // The numbers in a segment are used again while it is unreadable.
  if (!segments_.empty() && file.blocks().front().header.first_sequence <= sealed &&
      last_arrival_in(file) <= last_arrival_in(segments_.back())) {
    // If this fails, the next start tries again.
    (void)file.remove();
    return;
  }
  // Two heads are left only if the block that the older one became is lost.
  if (head_ && !seal()) return;
  head_ = std::move(file);
}

std::size_t ServiceLogs::room() const {
  const std::uint64_t limit = std::clamp<std::uint64_t>(quota_bytes_ / kFilesPerService, 1, kMaxHeadLineBytes);
  if (!head_) return limit;
  if (head_->blocks().size() >= kMaxHeadBlocks) return 0;
  return limit - std::min(limit, std::max(head_->line_bytes(), head_->bytes()));
}

LogFile ServiceLogs::file_for(std::string_view block, std::string_view suffix) const {
  return {disk_, fmt::format("{}/{:020}{}", directory_, read_block_header(block)->first_sequence, suffix)};
}

// Leaves no file without blocks behind, on the disk or in memory.
Result<> ServiceLogs::append_to(LogFile& file, std::string_view block, bool sync) {
  Result<> written = file.append(block, sync);
  if (file.blocks().empty()) (void)file.remove();
  if (head_ && head_->blocks().empty()) head_.reset();
  if (!segments_.empty() && segments_.back().blocks().empty()) segments_.pop_back();
  return written;
}

Result<> ServiceLogs::append(std::string_view block) {
  if (!head_) head_ = file_for(block, kHeadSuffix);
  return append_to(*head_, block, false);
}

Result<> ServiceLogs::append_sealed(std::string_view block) {
  // The floor of free space or the total quota may stop the service at its present size, far below its own quota.
  const std::uint64_t share = std::max(segment_bytes_ / kFilesPerService, kMaxHeadLineBytes);
  const std::uint64_t limit = std::min({quota_bytes_ / kFilesPerService, share, kMaxLogSegmentBytes});
  const std::int64_t since = read_block_header(block)->arrival_time - retention_ / kFilesPerService;
  if (segments_.empty() || segments_.back().bytes() + block.size() > limit ||
      segments_.back().blocks().front().header.arrival_time < since || is_read_only(disk_, segments_.back())) {
    segments_.push_back(file_for(block, kSegmentSuffix));
  }
  Result<> written = append_to(segments_.back(), block, true);
  count_segments();
  return written;
}

Result<> ServiceLogs::seal() {
  if (!head_) return {};
  Result<std::string> bytes = disk_.read(head_->path(), 0, head_->bytes());
  if (!bytes && bytes.error().code() != Code::kNotFound) return fail(std::move(bytes));
  BlockBuilder builder;
  for (const PlacedBlock& block : head_->blocks()) {
    if (!bytes || block.offset >= bytes->size()) break;
    // A damaged block must not keep the others from being sealed.
    (void)read_blocks(std::string_view(*bytes).substr(block.offset, block.header.total_bytes()),
                      [&builder](const LogLine& line) {
                        builder.add(line);
                        return true;
                      });
  }
  if (builder.line_bytes() > 0) {
    Result<> sealed = append_sealed(std::move(builder).finish(head_->blocks().back().header.arrival_time, true));
    if (!sealed) return sealed;
  }
  // If this fails, the next start deletes the file.
  (void)remover_.remove(head_->path());
  head_.reset();
  return {};
}

void ServiceLogs::seal_if_due(std::int64_t now) {
  const std::int64_t since = now - std::min(kMaxHeadAge, retention_ / kFilesPerService);
  // After a failure the lines stay in the head.
  if (head_ && (head_->blocks().front().header.arrival_time < since || is_read_only(disk_, *head_))) (void)seal();
}

ServiceLogs::Time ServiceLogs::last_written() const {
  return empty() ? Time() : last_arrival_in(head_ ? *head_ : segments_.back());
}

// Files that were written while the clock was ahead have no useful time, and expire with the first one after them.
std::chrono::milliseconds ServiceLogs::age_of_oldest(Time now) const {
  for (const LogFile* file : files()) {
    const Time arrival = last_arrival_in(*file);
    if (arrival <= now) return std::chrono::floor<std::chrono::milliseconds>(now - arrival);
  }
  return {};
}

bool ServiceLogs::is_oldest_deleted() const {
  return is_missing(disk_, (segments_.empty() ? *head_ : segments_.front()).path());
}

Result<std::uint64_t> ServiceLogs::remove_oldest(IfStuck if_stuck) {
  const LogFile& oldest = segments_.empty() ? *head_ : segments_.front();
  const std::uint64_t dropped = oldest.lines();
  if (Result<> removed = remover_.remove(oldest.path(), if_stuck); !removed) return fail(std::move(removed));
  if (segments_.empty()) {
    head_.reset();
  } else {
    segments_.pop_front();
  }
  count_segments();
  return dropped;
}

void ServiceLogs::count_segments() {
  segment_bytes_ = segment_lines_ = 0;
  for (const LogFile& segment : segments_) {
    segment_bytes_ += segment.bytes();
    segment_lines_ += segment.lines();
  }
}

BlockRun ServiceLogs::run_of(const LogFile& file, const PlacedBlock& block) const {
  return {name(), file.path(), block.offset, block.header.total_bytes(), block.header};
}

void ServiceLogs::plan(const LogQuery& query, std::vector<BlockRun>& runs) const {
  for (const LogFile* file : files()) {
    for (const PlacedBlock& block : file->blocks()) {
      if (!header_admits(block.header, query)) continue;
      const bool continues = block.header.plain_bytes == 0 && !runs.empty() && runs.back().path == file->path() &&
                             runs.back().offset + runs.back().bytes == block.offset;
      if (!continues) {
        runs.push_back(run_of(*file, block));
        continue;
      }
      BlockRun& run = runs.back();
      run.bytes += block.header.total_bytes();
      run.header.min_time = std::min(run.header.min_time, block.header.min_time);
      run.header.max_time = std::max(run.header.max_time, block.header.max_time);
      run.header.last_sequence = block.header.last_sequence;
    }
  }
}

std::optional<BlockRun> ServiceLogs::find_sealed(std::uint64_t sequence) const {
  for (const LogFile& segment : segments_) {
    for (const PlacedBlock& block : segment.blocks()) {
      if (block.header.first_sequence <= sequence && sequence <= block.header.last_sequence) {
        return run_of(segment, block);
      }
    }
  }
  return std::nullopt;
}

std::vector<const LogFile*> ServiceLogs::files() const {
  std::vector<const LogFile*> all;
  for (const LogFile& segment : segments_) all.push_back(&segment);
  if (head_) all.push_back(&*head_);
  return all;
}

}  // namespace skerry::platform::collector
