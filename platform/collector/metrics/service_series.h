// SPDX-License-Identifier: Apache-2.0
//
// ServiceSeries holds the series of one service: its head with the write-ahead log, and its blocks. Services share no
// file, so each one can lose its oldest block without affecting the others.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

#include "platform/collector/metrics/block.h"
#include "platform/collector/metrics/head_log.h"
#include "platform/collector/metrics_settings.h"
#include "platform/collector/storage/file_remover.h"
#include "platform/collector/storage/stored_service.h"
#include "skerry/base/internal/clock_jumps.h"

namespace skerry::platform::collector::tsdb {

inline constexpr std::string_view kLogSuffix = ".wal";
inline constexpr std::string_view kBlockSuffix = ".block";
/// How much time a head covers at most before it becomes a block.
inline constexpr Timestamp kBlockSpan = 2 * 60 * 60 * 1000;
inline constexpr std::size_t kMaxMetadataPerService = 4096;

/// What the services of a store share.
struct StoreContext {
  disk::Disk& disk;
  const std::string directory;
  const MetricsSettings settings;
  /// A log and the block that replaces it have the same number.
  std::atomic<std::uint64_t> next_number{1};
  std::atomic<std::size_t> active_series{0};
  std::atomic<std::uint64_t> evicted_exemplars{0};
  /// The size of the log records that are only in memory.
  std::atomic<std::uint64_t> unsaved_bytes{0};
  skerry::internal::RetentionClock clock = {};
  /// The total quota that applies at present.
  std::atomic<std::uint64_t> total_quota{UINT64_MAX};
  /// How much the logs have grown since the total quota was checked.
  std::atomic<std::uint64_t> unchecked_bytes{0};
  FileRemover remover{disk};

  /// The path of a file that does not exist yet.
  std::string next_path(std::string_view suffix);
};

/// Thread-safe.
class ServiceSeries final : public StoredService {
 public:
  using Blocks = std::vector<std::shared_ptr<const Block>>;

  ServiceSeries(StoreContext& context, std::string service, std::uint64_t quota_bytes);

  /// For opening the store. An earlier head becomes a block.
  Result<> adopt(std::unique_ptr<Head> head, std::unique_ptr<HeadLog> log, Timestamp now);
  void adopt(std::shared_ptr<const Block> block);

  /// After a failure, nothing is stored and `report` counts the samples as dropped. Samples that are only in memory
  /// are no failure: they reach the disk with the next block.
  Result<> write(const SeriesWrite& write, Timestamp now, WriteReport& report);
  /// Syncs the log, and turns an old head into a block.
  Result<> maintain(Timestamp now);
  /// Makes everything durable, and the next start fast.
  Result<> close(Timestamp now);
  /// Turns the head into a block, which is smaller and can be evicted, if its log is larger than this.
  Result<> compact(std::uint64_t max_log_bytes, Timestamp now);

  /// For a deletion. If the head has such series, it becomes a block, and the next head forgets those whose newest
  /// sample is in the range. Adds their hashes to `ended`.
  Result<> end_series(std::span<const std::vector<Matcher>> selectors, TimeRange range, Timestamp now,
                      std::vector<std::uint64_t>& ended);
  /// Removes the file of `old`, and puts `next` in its place unless that is null. If this fails, or if `old` has been
  /// evicted, it removes the file of `next` instead.
  Result<> replace_block(const std::shared_ptr<const Block>& old, const std::shared_ptr<const Block>& next);

  std::uint64_t bytes() const override { return block_bytes_ + log_bytes_; }
  /// A service that only has old blocks needs no memory and no open file.
  bool holds_place() const override { return block_bytes_ == 0 || log_bytes_ > 0; }
  std::chrono::milliseconds age_of_oldest(Time now) const override;
  bool has_removable_file() const override { return block_bytes_ > 0; }
  bool is_oldest_deleted() const override;
  Result<std::uint64_t> remove_oldest(IfStuck if_stuck) override;
  Result<> make_removable() override;
  bool can_give_up_log() const override;

  /// Calls `use` while the head and the blocks (oldest first) cannot change.
  void read(const std::function<void(const Head&, const Blocks&)>& use) const;
  bool empty() const;
  void add_metadata_to(std::map<std::string, MetricMetadata>& all) const;
  std::uint64_t block_bytes() const { return block_bytes_; }
  std::uint64_t log_bytes() const { return log_bytes_; }

 private:
  struct KnownMetric {
    MetricMetadata metadata;
    Timestamp seen = 0;
  };

  // These require write_mutex_.
  Result<> store(const SeriesWrite& write, Timestamp now, WriteReport& report);
  Head::Room room(std::size_t reserves) const;
  Head::Limits limits_for(const SeriesWrite& write, Timestamp now) const;
  Result<> append_to_log(std::string_view record);
  bool may_hold_unsaved() const;
  void count_active_series();
  bool has_clock_gone_back(Timestamp now) const;
  bool is_cut_due(Timestamp now) const;
  Result<> cut(Timestamp now, std::span<const SeriesId> ended = {});
  Result<std::uint64_t> give_up_log(IfStuck if_stuck);
  Result<> replace_head(std::shared_ptr<const Block> block, Timestamp active_at, Timestamp now,
                        std::span<const SeriesId> ended = {});
  void start_head(std::unique_ptr<Head> head, std::unique_ptr<HeadLog> log, Timestamp opened);
  std::unique_ptr<HeadLog> make_log() const;
  void insert(std::shared_ptr<const Block> block);
  void erase(const std::shared_ptr<const Block>& block);
  void remember(std::span<const MetricMetadata> metadata, Timestamp now);

  StoreContext& context_;
  std::size_t max_series_;
  std::uint64_t max_log_bytes_;
  std::atomic<std::uint64_t> block_bytes_{0};
  std::atomic<std::uint64_t> log_bytes_{0};

  /// Held by whoever changes anything, also during slow I/O.
  std::mutex write_mutex_;
  std::unique_ptr<HeadLog> log_;
  Timestamp opened_ = 0;
  Timestamp next_cut_attempt_ = 0;
  /// The latest reading of the clock at which the head was written.
  Timestamp written_at_ = 0;
  Timestamp retired_at_ = 0;
  /// This service's part of the context's counts.
  std::size_t active_series_ = 0;
  std::uint64_t unsaved_bytes_ = 0;
  /// Set while the head has samples that the log lacks. Records depend on their predecessors, so the log ends there.
  std::optional<Error> unsaved_;

  /// Held in addition while the members below change.
  mutable std::shared_mutex read_mutex_;
  std::unique_ptr<Head> head_;
  Blocks blocks_;
  std::map<std::string, KnownMetric> metadata_;
};

}  // namespace skerry::platform::collector::tsdb
