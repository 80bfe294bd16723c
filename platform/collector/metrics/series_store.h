// SPDX-License-Identifier: Apache-2.0
//
// SeriesStore keeps the metrics of many services on disk, within a retention time and quotas. The last two hours of
// each service are in memory (head.h) and in a write-ahead log; older samples are in immutable files (block.h). A
// stored sample survives a process crash, and a power failure after the next maintain().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/metrics/write_report.h"
#include "platform/collector/metrics_settings.h"
#include "platform/collector/storage/file_system.h"
#include "platform/collector/storage/storage_rule.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::collector {

namespace tsdb {
class Block;
struct BlockIndex;
class Head;
class IndexCache;
class ServiceSeries;
struct StoreContext;
}  // namespace tsdb

/// The limits that all stores have in common.
struct SeriesStoreOptions {
  /// While the disk has less free space, the store does not grow: new samples replace old ones.
  std::uint64_t min_free_bytes = 0;
  /// See StorageLimits.
  bool evict_when_full = false;
  std::size_t max_query_bytes = kDefaultQueryBytes;
};

/// Counters since startup, and current sizes.
struct SeriesStatistics {
  std::uint64_t stored_samples = 0;
  DropCounts dropped = {};
  /// Removed by a quota before their retention time.
  std::uint64_t evicted_samples = 0;
  /// Removed because their service had too many.
  std::uint64_t evicted_exemplars = 0;
  std::uint64_t damaged_files = 0;
  std::uint64_t active_series = 0;
  std::uint64_t bytes = 0;
  std::uint64_t cached_index_bytes = 0;
  /// Writes that did not reach the disk, whether their samples were dropped or wait in memory.
  std::uint64_t failed_writes = 0;
  /// The free space of the disk, as of the last maintain().
  std::uint64_t free_bytes = 0;
};

/// What went wrong since the last call of take_problems(). Both members are bounded.
struct SeriesProblems {
  /// By service.
  std::map<std::string, DropCounts> drops;
  std::set<std::string> errors;
};

struct SeriesDeletion {
  std::uint64_t samples = 0;
  /// The series_hash() of each series that has lost its newest sample, and so its place under the limits.
  std::vector<std::uint64_t> ended = {};
};

/// Thread-safe. The member functions block on file I/O, except statistics() and take_problems().
class SeriesStore final : public SeriesStorage {
 public:
  /// Creates `directory` if necessary. `disk` must outlive the store, and no other store may use the directory.
  static Result<std::unique_ptr<SeriesStore>> open(disk::Disk& disk, std::string directory, MetricsSettings settings,
                                                   SeriesStoreOptions options = {},
                                                   FreeSpace free_space = free_bytes_in);
  ~SeriesStore() override;
  SeriesStore(const SeriesStore&) = delete;
  SeriesStore& operator=(const SeriesStore&) = delete;

  /// Queries skip what is damaged in a block, and report it through take_problems().
  Result<> select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const override;
  Result<> select_within(MemoryBudget& budget, std::span<const Matcher> matchers, TimeRange range,
                         const HistogramVisitor& visit) const override;
  std::size_t max_query_bytes() const override { return max_query_bytes_; }
  /// Fails with UNAVAILABLE if a matching series lacks its latest samples because the disk could not be written, at or
  /// after `since`.
  Result<> check_complete(std::span<const Matcher> matchers, Timestamp since) const;
  /// `visit` must not use the store.
  void select_labels(std::span<const Matcher> matchers, TimeRange range,
                     const std::function<void(const Labels&)>& visit) const override;
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher> matchers, TimeRange range) const override;
  std::vector<MetricMetadata> metadata() const override;
  Result<std::size_t> append(const std::string& service, std::span<const LabelledSample> samples) override;

  /// Like append(). Fails with UNAVAILABLE if the samples can be neither written to the disk nor, depending on their
  /// origin, held in memory; nothing is stored then.
  Result<WriteReport> write(const std::string& service, const SeriesWrite& write);

  /// Deletes, for good, the samples and exemplars within `range` of the series that satisfy any of the selectors. After
  /// a failure, some of them may be left, and the call can be repeated.
  Result<SeriesDeletion> delete_series(std::span<const std::vector<Matcher>> selectors, TimeRange range);

  /// Counts samples that were dropped on their way to the store.
  void count_drop(const std::string& service, SampleDrop reason, std::size_t samples = 1);

  /// Syncs, and applies the retention and the quotas. Call it every few seconds, from one thread at a time.
  void maintain();
  /// Makes everything durable. The store remains usable.
  Result<> close();

  /// Visits the head of each service. `visit` must not use the store.
  void for_each_head(const std::function<void(const std::string& service, const tsdb::Head&)>& visit) const;
  const MetricsSettings& settings() const;
  SeriesStatistics statistics() const;
  SeriesProblems take_problems();

 private:
  using Service = std::shared_ptr<tsdb::ServiceSeries>;
  using HeadVisitor = std::function<Result<>(const tsdb::Head&)>;
  using BlockVisitor = std::function<Result<>(const tsdb::Block&, const tsdb::BlockIndex&)>;

  SeriesStore(std::unique_ptr<tsdb::StoreContext> context, SeriesStoreOptions options, FreeSpace free_space);
  Result<> load();
  Result<> load_block(const std::string& path);
  Result<> load_log(const std::string& path);
  /// Returns null if the service is new and has no place.
  Service service_named(const std::string& name, std::size_t extra_places);
  Service owner_for(const std::string& name, WriteOrigin origin);
  std::vector<Service> services() const;
  Result<> scan(std::span<const Matcher> matchers, TimeRange range, const HeadVisitor& visit_head,
                const BlockVisitor& visit_block) const;
  Result<> delete_from(tsdb::ServiceSeries& service, std::span<const std::vector<Matcher>> selectors, TimeRange range,
                       SeriesDeletion& deletion);
  Result<std::uint64_t> delete_from_block(tsdb::ServiceSeries& service, const std::shared_ptr<const tsdb::Block>& block,
                                          std::span<const std::vector<Matcher>> selectors, TimeRange range);
  void resume_clock();
  void check_free_space();
  void trim(tsdb::ServiceSeries& service);
  void keep_total_quota();
  bool make_room_for(const tsdb::ServiceSeries& service, const Error& failure, int attempts);
  void count(const std::string& service, const WriteReport& report);
  void note(const Error& error) const;
  void note_damage(const Error& error) const;

  const std::unique_ptr<tsdb::StoreContext> context_;
  const std::unique_ptr<tsdb::IndexCache> cache_;
  const std::size_t max_query_bytes_;
  const FreeSpace free_space_;
  /// Held during a deletion. Taken before any other lock.
  std::mutex deletion_mutex_;
  /// Held while blocks are removed, and while the rule changes anything. Taken before the locks below and of services.
  std::mutex rule_mutex_;
  StorageRule rule_;

  /// Never held during I/O.
  mutable std::mutex mutex_;
  std::map<std::string, Service, std::less<>> services_;
  SeriesStatistics statistics_;
  mutable SeriesProblems problems_;
  mutable std::set<std::string> damage_;
};

}  // namespace skerry::platform::collector
