// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/series_store.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "platform/collector/metrics/exemplar_log.h"
#include "platform/collector/metrics/index_cache.h"
#include "platform/collector/metrics/selection.h"
#include "platform/collector/metrics/service_series.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxOwnerNameBytes = 200;
constexpr std::size_t kMaxPendingProblems = 32;
constexpr std::size_t kMaxKnownDamagedFiles = 4096;
constexpr std::size_t kMaxSelectedExemplars = 100'000;
/// Bounds the memory with which a listing skips the series that it has visited.
constexpr std::size_t kMaxRememberedSeries = 1'000'000;
/// A write-ahead log of this size cannot hold a sample.
constexpr std::uint64_t kMaxSamplelessLogBytes = 32;

std::string owner_name(std::string_view service) {
  std::string name;
  append_valid_utf8(name, service.substr(0, kMaxOwnerNameBytes));
  return name;
}

}  // namespace

SeriesStore::SeriesStore(std::unique_ptr<tsdb::StoreContext> context, SeriesStoreOptions options)
    : context_(std::move(context)),
      cache_(std::make_unique<tsdb::IndexCache>()),
      max_query_bytes_(options.max_query_bytes),
      floor_(context_->directory, options.min_free_bytes, context_->settings.quota.value) {}

SeriesStore::~SeriesStore() = default;

Result<std::unique_ptr<SeriesStore>> SeriesStore::open(disk::Disk& disk, std::string directory,
                                                       MetricsSettings settings, SeriesStoreOptions options) {
  if (Result<> created = disk.create_directories(directory); !created) return fail(std::move(created));
  auto context = std::make_unique<tsdb::StoreContext>(disk, std::move(directory), std::move(settings));
  std::unique_ptr<SeriesStore> store(new SeriesStore(std::move(context), options));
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
  context_->clock.resume(RetentionClock::Time(std::chrono::milliseconds(newest)), settings().retention);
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
      loaded = context_->disk.remove(path);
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
    if (!loaded) return loaded;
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
    return context_->disk.remove(path);
  }
  if (!log) return fail(std::move(log));
  if (const std::uint64_t torn = (*log)->torn_bytes(); torn > 0) {
    note(Error::data_loss("discarded {} bytes of incomplete writes at the end of {}", torn, path));
  }
  const Service service = service_named((*log)->service(), SIZE_MAX);
  return service->adopt(std::move(head), *std::move(log), sample_time_now());
}

SeriesStore::Service SeriesStore::service_named(const std::string& name, std::size_t max_services) {
  const std::scoped_lock lock(mutex_);
  if (const auto found = services_.find(name); found != services_.end()) return found->second;
  // Services that only have old blocks need no memory and no open file.
  const auto is_active = [](const auto& entry) {
    return entry.second->block_bytes() == 0 || entry.second->bytes() > entry.second->block_bytes();
  };
  if (services_.size() >= max_services &&
      std::cmp_greater_equal(std::ranges::count_if(services_, is_active), max_services)) {
    return nullptr;
  }
  return services_[name] = std::make_shared<tsdb::ServiceSeries>(*context_, name);
}

// Senders choose their own names, so they must not be able to take the places of what the operator has configured.
SeriesStore::Service SeriesStore::owner_for(const std::string& name, WriteOrigin origin) {
  const bool is_scraped = origin == WriteOrigin::kScrape || origin == WriteOrigin::kHealth;
  const bool is_kept =
      name == "rules" || name == "collector" || name == "anomalies" || settings().services.contains(name);
  const Service own = service_named(name, is_kept ? SIZE_MAX : settings().max_services * (is_scraped ? 2 : 1));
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
  const Result<> written = owner_for(name, write.origin)->write(write, sample_time_now(), report);
  count(name, report);
  if (report.unsaved) note(Error(*report.unsaved).annotate("samples are kept only in memory"));
  if (written) return report;
  note(written.error());
  return fail(Error::unavailable("cannot store metrics: {}; retry later", written.error().message()));
}

Result<std::size_t> SeriesStore::append(const std::string& service, std::span<const LabelledSample> samples) {
  const Result<WriteReport> report = write(service, {.samples = samples});
  if (!report) return fail(report.error());
  return report->stored;
}

Result<> SeriesStore::scan(TimeRange range, const HeadVisitor& visit_head, const BlockVisitor& visit_block) const {
  for (const Service& service : services()) {
    // The head comes last, so that samples arrive in order. A block that was cut meanwhile needs another round.
    std::unordered_set<std::shared_ptr<const tsdb::Block>> visited;
    const auto is_pending = [&](const auto& block) {
      return tsdb::overlap(block->range(), range) && !visited.contains(block);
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
  return select_within(budget, matchers, range, visit);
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
                                    const Visitor& visit) const {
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
  const auto from_block = [&](const tsdb::Block& block, const tsdb::BlockIndex& index) {
    return block.read_chunks(index, index.labels.select(matchers), [&](tsdb::SeriesId series, std::string_view chunks) {
      return selection.add(index.labels, series, chunks);
    });
  };
  if (Result<> scanned = scan(range, from_head, from_block); !scanned) return scanned;
  return std::move(selection).visit(range, visit);
}

void SeriesStore::select_labels(std::span<const Matcher> matchers, TimeRange range,
                                const std::function<void(const Labels&)>& visit) const {
  std::unordered_set<std::uint64_t> seen;
  const auto from_index = [&](const tsdb::LabelIndex& index, const auto& has_samples) -> Result<> {
    for (const tsdb::SeriesId series : index.select(matchers)) {
      if (seen.size() >= kMaxRememberedSeries) seen.clear();
      if (has_samples(series) && seen.insert(index.hash(series)).second) visit(index.labels(series));
    }
    return {};
  };
  const auto from_head = [&](const tsdb::Head& head) {
    return from_index(head.index(), [&](tsdb::SeriesId id) { return tsdb::overlap(head.range(id), range); });
  };
  const auto from_block = [&](const tsdb::Block&, const tsdb::BlockIndex& index) {
    return from_index(index.labels, [&](tsdb::SeriesId id) { return index.offsets[id] < index.offsets[id + 1]; });
  };
  if (const Result<> scanned = scan(range, from_head, from_block); !scanned) note(scanned.error());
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
    tsdb::select_exemplars(*log, index.labels, matchers, range, add);
    return {};
  };
  // An exemplar is somewhat older than the sample that brought it, so it may be in a later block.
  const TimeRange searched{range.from, std::min(range.to, INT64_MAX - kMaxSampleSkew) + kMaxSampleSkew};
  if (const Result<> scanned = scan(searched, from_head, from_block); !scanned) note(scanned.error());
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

void SeriesStore::check_free_space() {
  const bool was_reached = floor_.is_reached();
  const std::uint64_t free_bytes = floor_.check(statistics().bytes);
  if (floor_.is_reached() && !was_reached) {
    note(Error::resource_exhausted(
        "the disk is nearly full, so new samples replace old ones; see telemetry.min_free_space"));
  }
  const std::scoped_lock lock(mutex_);
  statistics_.free_bytes = free_bytes;
}

void SeriesStore::keep_total_quota() {
  const std::vector<Service> all = services();
  const std::uint64_t quota = floor_.limit(settings().total_quota.value);
  // Only blocks can be evicted, so the logs together get at most half of the quota.
  if (floor_.is_reached() && statistics().bytes > quota) {
    for (const Service& service : all) {
      if (const Result<> done = service->compact(quota / 2 / all.size(), sample_time_now()); !done) note(done.error());
    }
  }
  std::unordered_set<const tsdb::ServiceSeries*> compacted;
  for (;;) {
    std::uint64_t total = 0;
    std::uint64_t most = 0;
    tsdb::ServiceSeries* largest = nullptr;
    for (const Service& service : all) {
      const std::uint64_t bytes = service->bytes();
      total += bytes;
      if (bytes <= most || (service->block_bytes() == 0 && compacted.contains(service.get()))) continue;
      most = bytes;
      largest = service.get();
    }
    if (total <= quota || largest == nullptr) return;
    // Its log must become a block first, or smaller services would lose their samples for it.
    if (largest->block_bytes() == 0) {
      compacted.insert(largest);
      if (const Result<> done = largest->compact(0, sample_time_now()); !done) note(done.error());
      continue;
    }
    if (const Result<bool> removed = largest->remove_oldest_block(); !removed) return note(removed.error());
  }
}

void SeriesStore::maintain() {
  for (const Service& service : services()) {
    if (const Result<> done = service->maintain(sample_time_now()); !done) note(done.error());
  }
  check_free_space();
  keep_total_quota();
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

void SeriesStore::count_drop(const std::string& service, SampleDrop reason) {
  WriteReport report;
  report.dropped[static_cast<std::size_t>(reason)] = 1;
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
  current.evicted_samples = context_->evicted_samples;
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
