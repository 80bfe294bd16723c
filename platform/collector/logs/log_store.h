// SPDX-License-Identifier: Apache-2.0
//
// LogStore keeps the log lines of many services on disk, in compressed blocks. Memory holds only a short description of
// each block. Every service has its own files, which the storage rule (storage/storage_rule.h) removes. Appended
// lines survive a process crash; a power failure may lose those since the last sync().
//
//   Result<std::unique_ptr<LogStore>> store = LogStore::open(disk, "data/logs", {});
//   LogPage page = (*store)->search({.services = {"order"}, .min_severity = Severity::kError}, {.limit = 20});
//   (*store)->scan({.from = start, .to = end}, [&](const LogLine& line) { return count(line); });
//
// Thread-safe. Except for last_sequence() and statistics(), the functions block, so tasks call them through blocking().
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "platform/collector/logs/log_query.h"
#include "platform/collector/storage/file_remover.h"
#include "platform/collector/storage/file_system.h"
#include "platform/collector/storage/storage_rule.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

class ServiceLogs;
class LogFilterProbe;
struct BlockRun;

/// By default, a longer line is truncated, and gets the field kTruncatedField.
inline constexpr std::size_t kMaxLogLineBytes = 256 * 1024;
inline constexpr std::size_t kMaxFieldsPerLogLine = 512;
inline constexpr std::string_view kTruncatedField = "log.truncated";
/// A line whose time is further ahead, or older than the retention, gets the time of its arrival. Its own time moves to
/// the field kOriginalTimeField.
inline constexpr std::chrono::minutes kMaxLogClockSkew{10};
inline constexpr std::string_view kOriginalTimeField = "log.original_time_unix_nano";
/// A page ends early at this size.
inline constexpr std::size_t kMaxLogPageBytes = 8 * 1024 * 1024;

struct LogStoreOptions {
  /// Counted from a line's arrival, so that a wrong clock in a service has no effect on it.
  std::chrono::seconds retention = std::chrono::days(7);
  /// Disk quota per service. A service that exceeds it loses its own oldest lines.
  std::uint64_t service_quota_bytes = std::uint64_t{256} * 1024 * 1024;
  /// The quotas of services that have their own.
  std::map<std::string, std::uint64_t> service_quotas = {};
  /// Disk quota for all services together. When it is exceeded, the largest service loses its oldest lines first.
  std::uint64_t total_quota_bytes = std::uint64_t{2} * 1024 * 1024 * 1024;
  /// The lines of further services are rejected, unless they are in `service_quotas`.
  std::size_t max_services = 1024;
  /// While the disk has less free space, the store does not grow: new lines replace old ones.
  std::uint64_t min_free_bytes = 0;
  /// See StorageLimits.
  bool evict_when_full = false;
  std::size_t max_line_bytes = kMaxLogLineBytes;
};

struct LogAppendOutcome {
  std::size_t accepted = 0;
  std::size_t rejected = 0;
  /// The reason for the first rejection.
  std::string message;
  /// Not empty if lines were rejected because the disk is full or failing. A retry may store them.
  std::string disk_error = {};
};

/// Counters since startup, and current sizes.
struct LogStoreStatistics {
  std::uint64_t accepted_lines = 0;
  /// Not stored: too many services, or an invalid service name.
  std::uint64_t rejected_lines = 0;
  /// Not stored: the disk is full or failing.
  std::uint64_t failed_lines = 0;
  std::uint64_t evicted_lines = 0;
  std::uint64_t expired_lines = 0;
  std::uint64_t truncated_lines = 0;
  std::uint64_t skewed_lines = 0;
  /// Blocks that recovery or a query could not read.
  std::uint64_t damaged_blocks = 0;
  std::uint64_t stored_lines = 0;
  std::uint64_t stored_bytes = 0;
  /// Whether the store has stopped growing for lack of free space.
  bool disk_low = false;
  bool has_stopped_evicting = false;
};

/// What the store holds of one service.
struct ServiceLogUsage {
  std::string service;
  std::uint64_t lines = 0;
  std::uint64_t bytes = 0;
  std::uint64_t blocks = 0;
};

class LogStore {
 public:
  /// Opens the store, creating `directory` if necessary. `disk` must outlive the store, and the caller must keep other
  /// processes out of the directory.
  static Result<std::unique_ptr<LogStore>> open(disk::Disk& disk, std::string directory, LogStoreOptions options,
                                                FreeSpace free_space = free_bytes_in);
  ~LogStore();
  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;

  /// Stores the lines. Those that cannot be stored are counted and reported as rejected.
  LogAppendOutcome append(std::vector<LogLine> lines);
  /// Deletes the lines that arrived longer ago than the retention, and compresses those of quiet services. Call it
  /// about once a minute.
  void maintain();
  /// Makes the lines so far survive a power failure. Appends continue meanwhile. Call it from one thread at a time.
  Result<> sync();

  /// Returns the first matching lines in the order asked for.
  LogPage search(const LogQuery& query, const LogPaging& paging) const;
  /// Calls `visit` for each matching line until it returns false. The line is valid only during the call. Blocks are
  /// read oldest first, so the lines are only roughly in order of time. Appends continue meanwhile.
  using Visitor = std::function<bool(const LogLine&)>;
  LogScanCost scan(const LogQuery& query, const Visitor& visit) const;
  /// The services with blocks that overlap [from, to), sorted by name, with the sizes of those blocks.
  std::vector<ServiceLogUsage> services(std::int64_t from = 0, std::int64_t to = LogQuery().to) const;

  /// The sequence number of the newest line, or 0.
  std::uint64_t last_sequence() const { return last_sequence_.load(); }
  LogStoreStatistics statistics() const;
  /// Why open() left files out.
  const std::vector<Error>& unreadable_files() const { return unreadable_files_; }
  /// The latest failure to delete a file since the previous call. Does not block.
  std::optional<Error> take_removal_failure() { return remover_.take_failure(); }

 private:
  LogStore(disk::Disk& disk, std::string directory, LogStoreOptions options, FreeSpace free_space);
  Result<> load();
  ServiceLogs& service_named(const std::string& name);
  void append_to(const std::string& name, std::span<LogLine> lines, std::int64_t now, LogAppendOutcome& outcome);
  void check_free_space();
  StoredServices stored_services() const;
  void forget_empty_services();
  void publish_statistics();
  std::vector<BlockRun> plan(const LogQuery& query, std::uint64_t& last_sequence) const;
  bool read(const BlockRun& run, const LogQuery& query, const LogFilterProbe& probe, const Visitor& visit,
            LogScanCost& cost) const;
  Result<std::string> read_bytes(const BlockRun& run) const;

  disk::Disk& disk_;
  FileRemover remover_{disk_};
  const std::string directory_;
  const LogStoreOptions options_;
  const FreeSpace free_space_;
  std::atomic<std::uint64_t> last_sequence_{0};
  mutable std::atomic<std::uint64_t> damaged_blocks_{0};
  skerry::internal::RetentionClock clock_;
  std::vector<Error> unreadable_files_;
  std::uint64_t synced_sequence_ = 0;

  /// Held during writes to the disk. Guards the next four members.
  mutable std::mutex mutex_;
  std::map<std::string, std::unique_ptr<ServiceLogs>, std::less<>> services_;
  LogStoreStatistics counters_;
  /// Its results are ignored: a file that cannot be removed stays counted, so the next call tries again.
  StorageRule rule_;
  /// The size of the store at the last look at the free space.
  std::uint64_t checked_bytes_ = 0;

  mutable std::mutex published_mutex_;
  LogStoreStatistics published_;
};

}  // namespace skerry::platform::collector
