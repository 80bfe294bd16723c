// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/series_store.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <ranges>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "platform/collector/metrics/block_remainder.h"
#include "platform/collector/metrics/exemplar_log.h"
#include "platform/collector/metrics/index_cache.h"
#include "platform/collector/metrics/selection.h"
#include "platform/collector/metrics/service_series.h"
#include "platform/collector/storage/damage.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxOwnerNameBytes = 200;
constexpr std::size_t kMaxPendingProblems = 32;
constexpr std::size_t kMaxKnownDamagedFiles = 4096;
constexpr std::size_t kMaxSelectedExemplars = 100'000;
/// Bounds the memory with which a listing skips the series that it has visited.
constexpr std::size_t kMaxRememberedSeries = 1'000'000;
constexpr std::uint64_t kMaxUncheckedLogBytes = 4 * 1024 * 1024;
/// A write-ahead log of this size cannot hold a sample.
constexpr std::uint64_t kMaxSamplelessLogBytes = 32;

std::string owner_name(std::string_view service) {
  std::string name;
  append_valid_utf8(name, service.substr(0, kMaxOwnerNameBytes));
  return name;
}

StorageLimits storage_limits_of(const MetricsSettings& settings, const SeriesStoreOptions& options) {
  StorageLimits limits{.retention = settings.retention,
                       .service_quota_bytes = settings.quota.value,
                       .total_quota_bytes = settings.total_quota.value,
                       .max_services = settings.max_services,
                       .min_free_bytes = options.min_free_bytes,
                       .evict_when_full = options.evict_when_full};
  for (const auto& [name, own] : settings.services) limits.services[name].quota_bytes = settings.quota_of(name).value;
  for (const char* name : {"rules", "collector", "anomalies"}) limits.services.try_emplace(name);
  return limits;
}

/// Matches the labels only once for successive blocks that share them.
class MatchingSeries {
 public:
  explicit MatchingSeries(std::span<const Matcher> matchers) : matchers_(matchers) {}

  /// What the caller removes stays removed for the next block with the same labels.
  std::vector<tsdb::SeriesId>& in(const tsdb::BlockIndex& index) {
    if (labels_ != index.labels) series_ = index.labels->select(matchers_);
    labels_ = index.labels;
    return series_;
  }

 private:
  const std::span<const Matcher> matchers_;
  std::shared_ptr<const tsdb::LabelIndex> labels_;
  std::vector<tsdb::SeriesId> series_;
};

}  // namespace

SeriesStore::SeriesStore(std::unique_ptr<tsdb::StoreContext> context, SeriesStoreOptions options, FreeSpace free_space)
    : context_(std::move(context)),
      cache_(std::make_unique<tsdb::IndexCache>()),
      max_query_bytes_(options.max_query_bytes),
      free_space_(std::move(free_space)),
      rule_(storage_limits_of(context_->settings, options)) {}

SeriesStore::~SeriesStore() = default;

Result<std::unique_ptr<SeriesStore>> SeriesStore::open(disk::Disk& disk, std::string directory,
                                                       MetricsSettings settings, SeriesStoreOptions options,
                                                       FreeSpace free_space) {
  if (Result<> created = disk.create_directories(directory); !created) return fail(std::move(created));
  auto context = std::make_unique<tsdb::StoreContext>(disk, std::move(directory), std::move(settings));
  std::unique_ptr<SeriesStore> store(new SeriesStore(std::move(context), options, std::move(free_space)));
  if (Result<> loaded = store->load(); !loaded) return fail(std::move(loaded));
  store->resume_clock();
  store->check_free_space();
  return store;
}

const MetricsSettings& SeriesStore::settings() const { return context_->settings; }

void SeriesStore::resume_clock() {
  Timestamp newest = 0;
  for (const Service& service : services()) {
    service->read([&](const tsdb::Head& head, const tsdb::ServiceSeries::Blocks& blocks) {
      newest = std::max({newest, head.range().to, blocks.empty() ? 0 : blocks.back()->range().to});
    });
  }
  if (newest == 0 || newest >= sample_time_now()) return;
  context_->clock.resume(skerry::internal::RetentionClock::Time(std::chrono::milliseconds(newest)),
                         settings().retention);
}

Result<> SeriesStore::load() {
  const Result<std::vector<std::string>> names = context_->disk.list(context_->directory);
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    context_->next_number = std::max(context_->next_number.load(), number + 1);
  }
  // Names are sorted, so a block comes just before the log that it replaces.
  std::string replaced_log;
  for (const std::string& name : *names) {
    const std::string path = context_->directory + "/" + name;
    Result<> loaded;
    if (name == replaced_log || name.ends_with(tsdb::kUnfinishedSuffix)) {
      loaded = context_->remover.remove(path);
    } else if (name.ends_with(tsdb::kLogSuffix)) {
      loaded = load_log(path);
    } else if (name.ends_with(tsdb::kBlockSuffix)) {
      loaded = load_block(path);
      if (loaded) replaced_log = name.substr(0, name.find('.')).append(tsdb::kLogSuffix);
    }
    if (!loaded && loaded.error().code() == Code::kDataLoss) {
      note_damage(Error::data_loss("{}; it now has the suffix .damaged and can be removed", loaded.error().message()));
      loaded = context_->disk.rename(path, path + ".damaged");
    }
    if (!loaded && !is_unreadable_file(loaded.error())) return loaded;
    if (!loaded) note_damage(left_out(loaded.error()));
  }
  return {};
}

Result<> SeriesStore::load_block(const std::string& path) {
  Result<std::shared_ptr<tsdb::Block>> block = tsdb::Block::open(context_->disk, path);
  if (!block) return fail(std::move(block));
  service_named((*block)->service(), SIZE_MAX)->adopt(*block);
  return {};
}

Result<> SeriesStore::load_log(const std::string& path) {
  auto head = std::make_unique<tsdb::Head>();
  Result<std::unique_ptr<tsdb::HeadLog>> log = tsdb::HeadLog::recover(context_->disk, path, *head);
  if (!log && log.error().code() == Code::kDataLoss) {
    const Result<std::uint64_t> size = context_->disk.size(path);
    if (!size) return fail(size.error());
    if (*size > kMaxSamplelessLogBytes) return fail(std::move(log));
    note(Error::data_loss("discarded {}, whose first write is incomplete", path));
    return context_->remover.remove(path);
  }
  if (!log) return fail(std::move(log));
  if (const std::uint64_t torn = (*log)->torn_bytes(); (*log)->was_damaged()) {
    note_damage(Error::data_loss(
        "{} has {} damaged bytes, so their samples and those that depend on them are lost; check the disk", path,
        torn));
  } else if (torn > 0) {
    note(Error::data_loss("discarded {} bytes of incomplete writes at the end of {}", torn, path));
  }
  const Service service = service_named((*log)->service(), SIZE_MAX);
  const bool was_damaged = (*log)->was_damaged();
  Result<> adopted = service->adopt(std::move(head), *std::move(log), sample_time_now());
  if (!adopted || !was_damaged) return adopted;
  // A full disk must not stop the start.
  if (const Result<> replaced = service->make_removable(); !replaced) note(replaced.error());
  return {};
}

SeriesStore::Service SeriesStore::service_named(const std::string& name, std::size_t extra_places) {
  const std::scoped_lock lock(mutex_);
  if (const auto found = services_.find(name); found != services_.end()) return found->second;
  if (!rule_.has_place_for(name, stored_services_in(std::views::values(services_)), extra_places)) return nullptr;
  return services_[name] = std::make_shared<tsdb::ServiceSeries>(*context_, name, rule_.quota_of(name));
}

// Senders choose their own names, so they must not be able to take the places of what the operator has configured.
SeriesStore::Service SeriesStore::owner_for(const std::string& name, WriteOrigin origin) {
  const bool is_scraped = origin == WriteOrigin::kScrape || origin == WriteOrigin::kHealth;
  const Service own = service_named(name, is_scraped ? settings().max_services : 0);
  return own != nullptr ? own : service_named(std::string(kOtherServices), SIZE_MAX);
}

std::vector<SeriesStore::Service> SeriesStore::services() const {
  const std::scoped_lock lock(mutex_);
  std::vector<Service> all;
  all.reserve(services_.size());
  for (const auto& [name, service] : services_) all.push_back(service);
  return all;
}

Result<WriteReport> SeriesStore::write(const std::string& service, const SeriesWrite& write) {
  const std::string name = owner_name(service);
  WriteReport report;
  const Service owner = owner_for(name, write.origin);
  const std::uint64_t block_bytes = owner->block_bytes();
  Result<> written = owner->write(write, sample_time_now(), report);
  for (int attempts = 1; !written && make_room_for(*owner, written.error(), attempts); ++attempts) {
    // The log may take no more until the head has become a block.
    (void)owner->maintain(sample_time_now());
    report = WriteReport();
    written = owner->write(write, sample_time_now(), report);
  }
  if (owner->block_bytes() > block_bytes) trim(*owner);
  if (context_->unchecked_bytes >= std::min(rule_.total_quota() / 4, kMaxUncheckedLogBytes)) keep_total_quota();
  count(name, report);
  if (report.unsaved) note(rule_.explain(*report.unsaved).annotate("samples are kept only in memory"));
  if (written) return report;
  const Error failure = rule_.explain(written.error());
  note(failure);
  return fail(Error::unavailable("cannot store metrics: {}; retry later", failure.message()));
}

Result<std::size_t> SeriesStore::append(const std::string& service, std::span<const LabelledSample> samples) {
  const Result<WriteReport> report = write(service, {.samples = samples});
  if (!report) return fail(report.error());
  return report->stored;
}

Result<> SeriesStore::scan(std::span<const Matcher> matchers, TimeRange range, const HeadVisitor& visit_head,
                           const BlockVisitor& visit_block) const {
  for (const Service& service : services()) {
    // The head comes last, so that samples arrive in order. A block that was cut meanwhile needs another round.
    std::unordered_set<std::shared_ptr<const tsdb::Block>> visited;
    const auto is_pending = [&](const auto& block) {
      return tsdb::overlap(block->range(), range) && !visited.contains(block) && block->may_match(matchers);
    };
    for (;;) {
      Result<> outcome;
      tsdb::ServiceSeries::Blocks pending;
      service->read([&](const tsdb::Head& head, const tsdb::ServiceSeries::Blocks& blocks) {
        std::ranges::copy_if(blocks, std::back_inserter(pending), is_pending);
        if (pending.empty()) outcome = visit_head(head);
      });
      if (!outcome) return outcome;
      if (pending.empty()) break;
      for (const auto& block : pending) {
        visited.insert(block);
        const Result<std::shared_ptr<const tsdb::BlockIndex>> index = cache_->get(*block);
        outcome = index ? visit_block(*block, **index) : Result<>(fail(index.error()));
        if (outcome || outcome.error().code() == Code::kNotFound) continue;
        if (outcome.error().code() != Code::kDataLoss) return outcome;
        note_damage(Error::data_loss("{}; queries skip some of its samples", outcome.error().message()));
      }
    }
  }
  return {};
}

Result<> SeriesStore::select(std::span<const Matcher> matchers, TimeRange range, const Visitor& visit) const {
  MemoryBudget budget(max_query_bytes_);
  return select_within(budget, matchers, range, floats_to(visit));
}

Result<> SeriesStore::check_complete(std::span<const Matcher> matchers, Timestamp since) const {
  Result<> outcome;
  for_each_head([&](const std::string& service, const tsdb::Head& head) {
    if (!outcome || head.refused_at() < since) return;
    const auto is_refused = [&](tsdb::SeriesId series) { return head.refused_at(series) >= since; };
    if (std::ranges::none_of(head.index().select(matchers), is_refused)) return;
    outcome =
        fail(Error::unavailable("the latest samples of {} are missing: {}", service, drop_advice(SampleDrop::kDisk)));
  });
  return outcome;
}

Result<> SeriesStore::select_within(MemoryBudget& budget, std::span<const Matcher> matchers, TimeRange range,
                                    const HistogramVisitor& visit) const {
  tsdb::Selection selection(budget);
  const auto from_head = [&](const tsdb::Head& head) -> Result<> {
    if (!tsdb::overlap(head.range(), range)) return {};
    std::string chunks;
    for (const tsdb::SeriesId series : head.index().select(matchers)) {
      if (!tsdb::overlap(head.range(series), range)) continue;
      chunks.clear();
      head.chunks(series).copy_to(chunks);
      if (Result<> added = selection.add(head.index(), series, chunks); !added) return added;
    }
    return {};
  };
  MatchingSeries matching(matchers);
  const auto from_block = [&](const tsdb::Block& block, const tsdb::BlockIndex& index) {
    return block.read_chunks(index, matching.in(index), [&](tsdb::SeriesId series, std::string_view chunks) {
      return selection.add(*index.labels, series, chunks);
    });
  };
  if (Result<> scanned = scan(matchers, range, from_head, from_block); !scanned) return scanned;
  return std::move(selection).visit(range, visit);
}

void SeriesStore::select_labels(std::span<const Matcher> matchers, TimeRange range,
                                const std::function<void(const Labels&)>& visit) const {
  std::unordered_set<std::uint64_t> seen;
  const auto visit_once = [&](const tsdb::LabelIndex& index, tsdb::SeriesId series) {
    if (seen.size() >= kMaxRememberedSeries) seen.clear();
    if (seen.insert(index.hash(series)).second) visit(index.labels(series));
  };
  const auto from_head = [&](const tsdb::Head& head) -> Result<> {
    for (const tsdb::SeriesId series : head.index().select(matchers)) {
      if (tsdb::overlap(head.range(series), range)) visit_once(head.index(), series);
    }
    return {};
  };
  MatchingSeries unvisited(matchers);
  const auto from_block = [&](const tsdb::Block&, const tsdb::BlockIndex& index) -> Result<> {
    std::erase_if(unvisited.in(index), [&](tsdb::SeriesId series) {
      const bool has_samples = index.offsets[series] < index.offsets[series + 1];
      if (has_samples) visit_once(*index.labels, series);
      return has_samples;
    });
    return {};
  };
  if (const Result<> scanned = scan(matchers, range, from_head, from_block); !scanned) note(scanned.error());
}

std::vector<SeriesExemplars> SeriesStore::exemplars(std::span<const Matcher> matchers, TimeRange range) const {
  std::map<Labels, std::vector<Exemplar>> found;
  std::size_t total = 0;
  const auto add = [&](Labels series, Exemplar exemplar) {
    if (++total <= kMaxSelectedExemplars) found[std::move(series)].push_back(std::move(exemplar));
  };
  const auto from_head = [&](const tsdb::Head& head) -> Result<> {
    tsdb::select_exemplars(head.exemplars(), head.index(), matchers, range, add);
    return {};
  };
  const auto from_block = [&](const tsdb::Block& block, const tsdb::BlockIndex& index) -> Result<> {
    if (!block.has_exemplars() || total >= kMaxSelectedExemplars) return {};
    const Result<std::string> log = block.read_exemplars();
    if (!log) return fail(log.error());
    tsdb::select_exemplars(*log, *index.labels, matchers, range, add);
    return {};
  };
  // An exemplar is somewhat older than the sample that brought it, so it may be in a later block.
  const TimeRange searched{range.from, std::min(range.to, INT64_MAX - kMaxSampleSkew) + kMaxSampleSkew};
  if (const Result<> scanned = scan(matchers, searched, from_head, from_block); !scanned) note(scanned.error());
  std::vector<SeriesExemplars> all;
  for (auto& [series, list] : found) {
    const auto order = [](const Exemplar& exemplar) { return std::tie(exemplar.sample.time, exemplar.labels); };
    std::ranges::sort(list, {}, order);
    list.erase(std::ranges::unique(list, {}, order).begin(), list.end());
    all.push_back({series, std::move(list)});
  }
  return all;
}

std::vector<MetricMetadata> SeriesStore::metadata() const {
  std::map<std::string, MetricMetadata> by_name;
  for (const Service& service : services()) service->add_metadata_to(by_name);
  std::vector<MetricMetadata> all;
  for (auto& [name, metric] : by_name) all.push_back(std::move(metric));
  return all;
}

Result<std::uint64_t> SeriesStore::delete_from_block(tsdb::ServiceSeries& service,
                                                     const std::shared_ptr<const tsdb::Block>& block,
                                                     std::span<const std::vector<Matcher>> selectors, TimeRange range) {
  const Result<std::shared_ptr<const tsdb::BlockIndex>> index = cache_->get(*block);
  if (!index) return fail(index.error());
  const std::vector<tsdb::SeriesId> deleted = tsdb::select_any(*(*index)->labels, selectors);
  if (deleted.empty()) return 0;
  tsdb::BlockRemainder remainder;
  if (Result<> read = remainder.read(*block, **index, deleted, range); !read) return fail(std::move(read));
  const tsdb::BlockContents contents = remainder.contents();
  if (contents.samples == block->samples() && contents.index.size() == (*index)->labels->size()) return 0;
  Result<std::shared_ptr<tsdb::Block>> next = nullptr;
  if (contents.samples > 0) {
    next = tsdb::Block::write(context_->disk, context_->next_path(tsdb::kBlockSuffix), service.name(), contents);
  }
  if (!next) return fail(std::move(next));
  const std::scoped_lock ruling(rule_mutex_);
  if (Result<> replaced = service.replace_block(block, *next); !replaced) return fail(std::move(replaced));
  return block->samples() - contents.samples;
}

Result<> SeriesStore::delete_from(tsdb::ServiceSeries& service, std::span<const std::vector<Matcher>> selectors,
                                  TimeRange range, SeriesDeletion& deletion) {
  if (Result<> ended = service.end_series(selectors, range, sample_time_now(), deletion.ended); !ended) return ended;
  tsdb::ServiceSeries::Blocks blocks;
  service.read([&](const tsdb::Head&, const tsdb::ServiceSeries::Blocks& all) { blocks = all; });
  Result<> outcome;
  for (const auto& block : blocks) {
    if (!tsdb::overlap(block->range(), range)) continue;
    const Result<std::uint64_t> deleted = delete_from_block(service, block, selectors, range);
    deletion.samples += deleted.value_or(0);
    // The block has been evicted if it is not found.
    if (!deleted && deleted.error().code() != Code::kNotFound) outcome = fail(deleted.error());
  }
  return outcome;
}

Result<SeriesDeletion> SeriesStore::delete_series(std::span<const std::vector<Matcher>> selectors, TimeRange range) {
  const std::scoped_lock deleting(deletion_mutex_);
  SeriesDeletion deletion;
  Result<> outcome;
  for (const Service& service : services()) {
    if (Result<> deleted = delete_from(*service, selectors, range, deletion); !deleted) outcome = std::move(deleted);
  }
  if (Result<> synced = context_->disk.sync_directory(context_->directory); !synced) outcome = std::move(synced);
  if (outcome) return deletion;
  return fail(Error::unavailable("deleted {} samples, but not all: {}; repeat the request once that is resolved",
                                 deletion.samples, outcome.error().message()));
}

void SeriesStore::check_free_space() {
  const std::scoped_lock ruling(rule_mutex_);
  const std::vector<Service> all = services();
  const bool was_below = rule_.is_below_floor();
  const std::uint64_t free_bytes = free_space_(context_->directory);
  rule_.note_free_space(free_bytes, stored_services_in(all));
  context_->total_quota = rule_.total_quota();
  if (rule_.is_below_floor() && !was_below) {
    note(Error::resource_exhausted(
        "the disk is nearly full, so new samples replace old ones; see telemetry.min_free_space"));
  }
  const std::scoped_lock lock(mutex_);
  statistics_.free_bytes = free_bytes;
}

void SeriesStore::keep_total_quota() {
  context_->unchecked_bytes = 0;
  check_free_space();
  const std::vector<Service> all = services();
  const std::uint64_t quota = rule_.total_quota();
  // Only blocks can be evicted, so the logs together get at most half of the quota.
  if (rule_.is_below_floor() && statistics().bytes > quota) {
    for (const Service& service : all) {
      if (const Result<> done = service->compact(quota / 2 / all.size(), sample_time_now()); !done) note(done.error());
    }
  }
  const std::scoped_lock ruling(rule_mutex_);
  if (const Result<> kept = rule_.keep_total_quota(stored_services_in(all)); !kept) note(kept.error());
}

void SeriesStore::trim(tsdb::ServiceSeries& service) {
  const std::scoped_lock ruling(rule_mutex_);
  if (const Result<> kept = rule_.keep_retention_and_quota(service, context_->clock.read()); !kept) note(kept.error());
}

bool SeriesStore::make_room_for(const tsdb::ServiceSeries& service, const Error& failure, int attempts) {
  const std::scoped_lock ruling(rule_mutex_);
  const std::vector<Service> all = services();
  // The write may be that of a block, with the samples of the log and those that wait in memory.
  const std::uint64_t needed_bytes = service.log_bytes() + context_->unsaved_bytes;
  return rule_.make_room_after({failure.code(), attempts, free_space_(context_->directory), needed_bytes},
                               stored_services_in(all));
}

void SeriesStore::maintain() {
  // Somebody may have deleted it to free space. If this fails, the writes report it.
  (void)context_->disk.create_directories(context_->directory);
  for (const Service& service : services()) {
    // Trimming also comes first, because it may free the space for a block.
    trim(*service);
    Result<> done = service->maintain(sample_time_now());
    for (int attempts = 1; !done && make_room_for(*service, done.error(), attempts); ++attempts) {
      done = service->maintain(sample_time_now());
    }
    if (!done) note(rule_.explain(done.error()));
    trim(*service);
  }
  keep_total_quota();
  context_->remover.retry();
  if (const std::optional<Error> failure = context_->remover.take_failure()) note(*failure);
  cache_->expire();
  const std::scoped_lock lock(mutex_);
  std::erase_if(services_, [](const auto& entry) { return entry.second.use_count() == 1 && entry.second->empty(); });
}

Result<> SeriesStore::close() {
  Result<> outcome;
  for (const Service& service : services()) {
    Result<> closed = service->close(sample_time_now());
    if (outcome) outcome = std::move(closed);
  }
  return outcome;
}

void SeriesStore::for_each_head(const std::function<void(const std::string&, const tsdb::Head&)>& visit) const {
  for (const Service& service : services()) {
    service->read([&](const tsdb::Head& head, const tsdb::ServiceSeries::Blocks&) { visit(service->name(), head); });
  }
}

void SeriesStore::count(const std::string& service, const WriteReport& report) {
  const std::scoped_lock lock(mutex_);
  statistics_.stored_samples += report.stored;
  if (report.unsaved || report.count(SampleDrop::kDisk) > 0) ++statistics_.failed_writes;
  for (std::size_t reason = 0; reason < kSampleDrops; ++reason) {
    const std::uint64_t dropped = report.dropped[reason];
    statistics_.dropped[reason] += dropped;
    if (dropped == 0 || static_cast<SampleDrop>(reason) == SampleDrop::kDuplicate) continue;
    if (problems_.drops.size() < kMaxPendingProblems || problems_.drops.contains(service)) {
      problems_.drops[service][reason] += dropped;
    }
  }
}

void SeriesStore::count_drop(const std::string& service, SampleDrop reason, std::size_t samples) {
  WriteReport report;
  report.dropped[static_cast<std::size_t>(reason)] = samples;
  count(owner_name(service), report);
}

void SeriesStore::note(const Error& error) const {
  const std::scoped_lock lock(mutex_);
  if (problems_.errors.size() < kMaxPendingProblems) problems_.errors.emplace(error.message());
}

void SeriesStore::note_damage(const Error& error) const {
  {
    const std::scoped_lock lock(mutex_);
    if (damage_.size() >= kMaxKnownDamagedFiles || !damage_.emplace(error.message()).second) return;
  }
  note(error);
}

SeriesStatistics SeriesStore::statistics() const {
  const std::scoped_lock lock(mutex_);
  SeriesStatistics current = statistics_;
  current.evicted_samples = rule_.evicted_records();
  current.evicted_exemplars = context_->evicted_exemplars;
  current.damaged_files = damage_.size();
  current.active_series = context_->active_series;
  current.cached_index_bytes = cache_->bytes();
  for (const auto& [name, service] : services_) current.bytes += service->bytes();
  return current;
}

SeriesProblems SeriesStore::take_problems() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(problems_, {});
}

}  // namespace skerry::platform::collector
