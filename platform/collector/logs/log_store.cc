// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>

#include "platform/collector/logs/log_filter.h"
#include "platform/collector/logs/page_builder.h"
#include "platform/collector/logs/service_logs.h"
#include "platform/collector/storage/damage.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr std::uint64_t kBytesBetweenSpaceChecks = 1024 * 1024;

void cut_text(std::string& text, std::size_t max_bytes) { text.resize(utf8_prefix(text, max_bytes).size()); }

// Halves the longest texts until the line fits, so that one huge value does not displace the short ones.
bool truncate_line(LogLine& line, std::size_t max_bytes) {
  if (line.bytes() <= max_bytes && line.fields.size() <= kMaxFieldsPerLogLine) return false;
  if (line.fields.size() > kMaxFieldsPerLogLine) line.fields.resize(kMaxFieldsPerLogLine);
  for (std::size_t limit = max_bytes / 4 * 3; line.bytes() > max_bytes; limit /= 2) {
    cut_text(line.message, limit);
    for (LogField& field : line.fields) {
      if (field.value.size() > limit) field.is_json = false;
      cut_text(field.key, limit);
      cut_text(field.value, limit);
    }
  }
  line.fields.push_back({std::string(kTruncatedField), "true", true});
  return true;
}

bool correct_time(LogLine& line, std::int64_t now, std::chrono::nanoseconds retention) {
  if (line.time == 0) line.time = now;
  const std::int64_t earliest = std::max<std::int64_t>(now - retention.count(), 0);
  if (line.time >= earliest && line.time <= now + std::chrono::nanoseconds(kMaxLogClockSkew).count()) return false;
  line.fields.push_back({std::string(kOriginalTimeField), std::to_string(static_cast<std::uint64_t>(line.time))});
  line.time = now;
  return true;
}

StorageLimits storage_limits_of(const LogStoreOptions& options) {
  StorageLimits limits{.retention = options.retention,
                       .service_quota_bytes = options.service_quota_bytes,
                       .total_quota_bytes = options.total_quota_bytes,
                       .max_services = options.max_services,
                       .min_free_bytes = options.min_free_bytes,
                       .evict_when_full = options.evict_when_full};
  for (const auto& [name, quota] : options.service_quotas) limits.services[name].quota_bytes = quota;
  return limits;
}

}  // namespace

LogStore::LogStore(disk::Disk& disk, std::string directory, LogStoreOptions options, FreeSpace free_space)
    : disk_(disk),
      directory_(std::move(directory)),
      options_(std::move(options)),
      free_space_(std::move(free_space)),
      rule_(storage_limits_of(options_)) {}
LogStore::~LogStore() = default;

Result<std::unique_ptr<LogStore>> LogStore::open(disk::Disk& disk, std::string directory, LogStoreOptions options,
                                                 FreeSpace free_space) {
  std::unique_ptr<LogStore> store(new LogStore(disk, std::move(directory), std::move(options), std::move(free_space)));
  if (Result<> loaded = store->load(); !loaded) {
    return fail(std::move(loaded).error().annotate("cannot open the log store"));
  }
  store->maintain();
  return store;
}

Result<> LogStore::load() {
  if (Result<> created = disk_.create_directories(directory_); !created) return created;
  Result<std::vector<std::string>> names = disk_.list(directory_);
  if (!names) return fail(std::move(names));
  std::int64_t newest = 0;
  for (const std::string_view suffix : {kSegmentSuffix, kHeadSuffix}) {
    for (const std::string& name : *names) {
      if (!name.ends_with(suffix)) continue;
      LogFile file(disk_, directory_ + "/" + name);
      std::string service;
      Result<std::size_t> damaged = file.recover(service);
      if (!damaged && !is_unreadable_file(damaged.error())) return fail(std::move(damaged));
      damaged_blocks_ += damaged.value_or(1);
      if (!damaged || file.blocks().empty()) {
        if (!damaged) {
          unreadable_files_.push_back(left_out(damaged.error()));
        } else if (Result<> removed = remover_.remove(file.path()); !removed) {
          return removed;
        }
        // While it exists, no new file may get its name, which is the number of its first line.
        std::uint64_t sequence = 0;
        std::from_chars(name.data(), name.data() + name.size(), sequence);
        if (!is_missing(disk_, file.path())) last_sequence_ = std::max(last_sequence_.load(), sequence);
        continue;
      }
      last_sequence_ = std::max(last_sequence_.load(), file.blocks().back().header.last_sequence);
      newest = std::max(newest, file.blocks().back().header.arrival_time);
      service_named(service).adopt(std::move(file));
    }
  }
  if (newest > 0)
    clock_.resume(skerry::internal::RetentionClock::Time(std::chrono::nanoseconds(newest)), options_.retention);
  return {};
}

ServiceLogs& LogStore::service_named(const std::string& name) {
  std::unique_ptr<ServiceLogs>& service = services_[name];
  if (service == nullptr) {
    service = std::make_unique<ServiceLogs>(disk_, remover_, directory_, name, rule_.quota_of(name),
                                            rule_.retention_of(name));
  }
  return *service;
}

LogAppendOutcome LogStore::append(std::vector<LogLine> lines) {
  const std::int64_t now = log_clock_now();
  std::size_t truncated = 0;
  std::size_t skewed = 0;
  std::map<std::string, std::vector<LogLine>> by_service;
  for (LogLine& line : lines) {
    if (truncate_line(line, options_.max_line_bytes)) ++truncated;
    if (correct_time(line, now, options_.retention)) ++skewed;
    std::vector<LogLine>& batch = by_service[line.source->service];
    batch.push_back(std::move(line));
  }
  LogAppendOutcome outcome;
  const std::lock_guard lock(mutex_);
  for (auto& [name, batch] : by_service) append_to(name, batch, now, outcome);
  if (counters_.stored_bytes >= checked_bytes_ + kBytesBetweenSpaceChecks) check_free_space();
  (void)rule_.keep_total_quota(stored_services());
  forget_empty_services();
  counters_.accepted_lines += outcome.accepted;
  counters_.truncated_lines += truncated;
  counters_.skewed_lines += skewed;
  publish_statistics();
  return outcome;
}

void LogStore::append_to(const std::string& name, std::span<LogLine> lines, std::int64_t now,
                         LogAppendOutcome& outcome) {
  const auto reject = [&](std::uint64_t& counter, std::string message) {
    counter += lines.size();
    outcome.rejected += lines.size();
    if (outcome.message.empty()) outcome.message = std::move(message);
  };
  if (name.empty() || name.size() > kMaxLogServiceNameBytes) {
    reject(counters_.rejected_lines, fmt::format("service.name must have 1 to {} bytes", kMaxLogServiceNameBytes));
    return;
  }
  const bool is_new = !services_.contains(name);
  if (is_new && !rule_.make_place_for(name, stored_services(), clock_.read())) {
    reject(
        counters_.rejected_lines,
        fmt::format(
            "the log store already has {} services; keep IDs out of service.name, or raise telemetry.logs.max_services",
            services_.size()));
    return;
  }
  if (is_new) forget_empty_services();
  ServiceLogs& service = service_named(name);
  service.set_quota(rule_.present_quota_of(name));
  for (int failures = 0; !lines.empty();) {
    Result<> written = service.room() == 0 ? service.seal() : Result<>();
    std::size_t count = 0;
    if (written) {
      BlockBuilder builder;
      for (const std::size_t room = service.room(); count < lines.size() && builder.line_bytes() < room; ++count) {
        lines[count].sequence = last_sequence_ + count + 1;
        builder.add(lines[count]);
      }
      written = service.append(std::move(builder).finish(now, false));
    }
    if (!written) {
      if (rule_.make_room_after({written.error().code(), ++failures, free_space_(directory_)}, stored_services()))
        continue;
      outcome.disk_error = "cannot store log lines: " + rule_.explain(written.error()).message();
      reject(counters_.failed_lines, outcome.disk_error);
      return;
    }
    last_sequence_ += count;
    outcome.accepted += count;
    lines = lines.subspan(count);
    failures = 0;
    (void)rule_.keep_quota(service);
  }
}

StoredServices LogStore::stored_services() const { return stored_services_in(std::views::values(services_)); }

void LogStore::check_free_space() {
  const StoredServices all = stored_services();
  checked_bytes_ = total_bytes_of(all);
  rule_.note_free_space(free_space_(directory_), all);
}

void LogStore::forget_empty_services() {
  std::erase_if(services_, [](const auto& entry) { return entry.second->empty(); });
}

void LogStore::maintain() {
  remover_.retry();
  // Somebody may have deleted it to free space. If this fails, the writes report it.
  (void)disk_.create_directories(directory_);
  const skerry::internal::RetentionClock::Time now = clock_.read();
  const std::lock_guard lock(mutex_);
  for (const auto& [name, service] : services_) {
    service->seal_if_due(std::chrono::nanoseconds(now.time_since_epoch()).count());
    (void)rule_.keep_retention_and_quota(*service, now);
  }
  check_free_space();
  (void)rule_.keep_total_quota(stored_services());
  forget_empty_services();
  publish_statistics();
}

Result<> LogStore::sync() {
  std::uint64_t newest = 0;
  std::set<std::string> heads;
  for (const BlockRun& run : plan({.after_sequence = synced_sequence_}, newest)) {
    if (run.path.ends_with(kHeadSuffix)) heads.insert(run.path);
  }
  Result<> outcome = heads.empty() ? Result<>() : disk_.sync_directory(directory_);
  for (const std::string& path : heads) {
    const Result<std::unique_ptr<disk::File>> file = disk_.open(path);
    // It has been evicted, or sealed, which syncs.
    if (!file && file.error().code() == Code::kNotFound) continue;
    if (Result<> synced = file ? (*file)->sync() : fail(file.error()); !synced) outcome = std::move(synced);
  }
  if (outcome) synced_sequence_ = newest;
  return outcome;
}

void LogStore::publish_statistics() {
  counters_.expired_lines = rule_.expired_records();
  counters_.evicted_lines = rule_.evicted_records();
  counters_.disk_low = rule_.is_below_floor();
  counters_.has_stopped_evicting = rule_.has_stopped_evicting();
  counters_.stored_lines = counters_.stored_bytes = 0;
  for (const auto& [name, service] : services_) {
    counters_.stored_lines += service->lines();
    counters_.stored_bytes += service->bytes();
  }
  const std::lock_guard lock(published_mutex_);
  published_ = counters_;
}

LogStoreStatistics LogStore::statistics() const {
  const std::lock_guard lock(published_mutex_);
  LogStoreStatistics statistics = published_;
  statistics.damaged_blocks = damaged_blocks_;
  return statistics;
}

std::vector<BlockRun> LogStore::plan(const LogQuery& query, std::uint64_t& last_sequence) const {
  std::vector<BlockRun> runs;
  const std::lock_guard lock(mutex_);
  last_sequence = last_sequence_;
  for (const auto& [name, service] : services_) {
    if (query.services.empty() || std::ranges::find(query.services, name) != query.services.end()) {
      service->plan(query, runs);
    }
  }
  return runs;
}

// Since the query was planned, the run's file may have been evicted, or sealed if it was a head.
Result<std::string> LogStore::read_bytes(const BlockRun& run) const {
  Result<std::string> bytes = disk_.read(run.path, run.offset, run.bytes);
  if (bytes || bytes.error().code() != Code::kNotFound) return bytes;
  const std::lock_guard lock(mutex_);
  const auto service = services_.find(run.service);
  if (service == services_.end() || !run.path.ends_with(kHeadSuffix)) return std::string();
  const std::optional<BlockRun> sealed = service->second->find_sealed(run.header.first_sequence);
  return sealed ? disk_.read(sealed->path, sealed->offset, sealed->bytes) : std::string();
}

bool LogStore::read(const BlockRun& run, const LogQuery& query, const LogFilterProbe& probe, const Visitor& visit,
                    LogScanCost& cost) const {
  cost.timed_out = steady_now() > query.deadline;
  if (cost.timed_out) return false;
  const BlockHeader& header = run.header;
  if (!probe.empty() && header.filter_bytes > 0) {
    const Result<std::string> filter = disk_.read(run.path, run.offset + header.header_bytes, header.filter_bytes);
    if (filter && crc32c(*filter) == header.filter_checksum && !probe.admitted_by(*filter)) {
      ++cost.blocks_skipped;
      return true;
    }
  }
  ++cost.blocks_read;
  const auto visit_matching = [&](const LogLine& line) {
    ++cost.lines_read;
    const bool planned = line.sequence >= header.first_sequence && line.sequence <= header.last_sequence;
    return !planned || !query.matches(line) || visit(line);
  };
  Result<std::string> bytes = read_bytes(run);
  const Result<bool> more = bytes ? read_blocks(*bytes, visit_matching) : fail(std::move(bytes));
  if (!more) ++damaged_blocks_;
  return more.value_or(true);
}

LogScanCost LogStore::scan(const LogQuery& query, const Visitor& visit) const {
  std::uint64_t newest = 0;
  std::vector<BlockRun> runs = plan(query, newest);
  std::ranges::sort(runs, {}, [](const BlockRun& r) { return std::pair(r.header.min_time, r.header.first_sequence); });
  const LogFilterProbe probe(query);
  LogScanCost cost;
  for (const BlockRun& run : runs) {
    if (!read(run, query, probe, visit, cost)) break;
  }
  return cost;
}

LogPage LogStore::search(const LogQuery& query, const LogPaging& paging) const {
  std::uint64_t newest = 0;
  std::vector<BlockRun> runs = plan(query, newest);
  PageBuilder builder(paging, kMaxLogPageBytes);
  std::ranges::sort(runs, {}, [&builder](const BlockRun& run) { return builder.best_rank(run.header); });
  const Visitor offer = [&builder](const LogLine& line) {
    builder.offer(line);
    return true;
  };
  const LogFilterProbe probe(query);
  LogScanCost cost;
  for (const BlockRun& run : runs) {
    if (builder.wants(run.header) && !read(run, query, probe, offer, cost)) break;
  }
  LogPage page = std::move(builder).finish();
  page.last_sequence = newest;
  page.cost = cost;
  return page;
}

std::vector<ServiceLogUsage> LogStore::services(std::int64_t from, std::int64_t to) const {
  std::vector<ServiceLogUsage> all;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, service] : services_) {
    ServiceLogUsage usage{.service = name};
    for (const LogFile* file : service->files()) {
      for (const PlacedBlock& block : file->blocks()) {
        if (block.header.max_time < from || block.header.min_time >= to) continue;
        usage.lines += block.header.lines;
        usage.bytes += block.header.total_bytes();
        ++usage.blocks;
      }
    }
    if (usage.blocks > 0) all.push_back(std::move(usage));
  }
  return all;
}

}  // namespace skerry::platform::collector
