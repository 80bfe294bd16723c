// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/service_series.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "platform/collector/metrics/block_remainder.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::uint64_t kMaxLogBytes = 64 * 1024 * 1024;
/// Replaying a shorter log takes less time than writing a block.
constexpr std::uint64_t kMaxLogBytesAtClose = 256 * 1024;
/// A shorter log frees too little to be worth the latest samples.
constexpr std::uint64_t kMinEvictedLogBytes = 256 * 1024;
/// Bounds the memory of series with long labels.
constexpr std::size_t kIndexBytesPerSeries = 1024;
constexpr std::size_t kMinIndexBytes = 1024 * 1024;
/// A series without a sample for this long is idle.
constexpr Timestamp kActiveSeriesWindow = 10 * 60 * 1000;
constexpr Timestamp kCutRetryDelay = 30 * 1000;
/// A head that covers kBlockSpan only because of a few late samples is not worth a block yet.
constexpr std::uint64_t kMinBlockSamples = 20'000;
constexpr std::uint64_t kMinBlockSamplesPerSeries = 100;
constexpr std::size_t kMaxMetadataTextBytes = 512;
/// Fewer series that have ended are not worth an early block.
constexpr std::size_t kMinEndedSeries = 10'000;
/// The part of max_unsaved_size that a service may hold even if the others have used it up.
constexpr std::uint64_t kUnsavedShares = 32;

std::size_t reserve_beyond(std::size_t max_series) { return std::max<std::size_t>(1000, max_series / 10); }

// Only blocks expire, so a head must end well within the retention.
Timestamp block_span(const MetricsSettings& settings) { return std::min(kBlockSpan, settings.retention.count() / 2); }

std::string metadata_text(std::string_view text) {
  std::string valid;
  append_valid_utf8(valid, text.substr(0, kMaxMetadataTextBytes));
  return valid;
}

}  // namespace

std::string StoreContext::next_path(std::string_view suffix) {
  return fmt::format("{}/{:010}{}", directory, next_number++, suffix);
}

ServiceSeries::ServiceSeries(StoreContext& context, std::string service, std::uint64_t quota_bytes)
    : StoredService(std::move(service)),
      context_(context),
      max_series_(context.settings.max_series_of(name())),
      max_log_bytes_(std::min(quota_bytes / 4, kMaxLogBytes)),
      log_(make_log()),
      head_(std::make_unique<Head>()) {}

std::unique_ptr<HeadLog> ServiceSeries::make_log() const {
  return std::make_unique<HeadLog>(context_.disk, context_.next_path(kLogSuffix), name());
}

void ServiceSeries::start_head(std::unique_ptr<Head> head, std::unique_ptr<HeadLog> log, Timestamp opened) {
  head_ = std::move(head);
  log_ = std::move(log);
  log_bytes_ = log_->bytes();
  opened_ = opened;
  count_active_series();
  context_.unsaved_bytes -= std::exchange(unsaved_bytes_, 0);
  unsaved_.reset();
}

void ServiceSeries::count_active_series() {
  context_.active_series += head_->active_series();
  context_.active_series -= std::exchange(active_series_, head_->active_series());
}

void ServiceSeries::insert(std::shared_ptr<const Block> block) {
  block_bytes_ += block->bytes();
  const auto end_of = [](const std::shared_ptr<const Block>& each) { return each->range().to; };
  const auto place = std::ranges::upper_bound(blocks_, block->range().to, {}, end_of);
  blocks_.insert(place, std::move(block));
}

void ServiceSeries::erase(const std::shared_ptr<const Block>& block) {
  const std::unique_lock lock(read_mutex_);
  block_bytes_ -= block->bytes();
  std::erase(blocks_, block);
}

void ServiceSeries::adopt(std::shared_ptr<const Block> block) {
  const std::scoped_lock lock(write_mutex_, read_mutex_);
  insert(std::move(block));
}

Result<> ServiceSeries::adopt(std::unique_ptr<Head> head, std::unique_ptr<HeadLog> log, Timestamp now) {
  const std::scoped_lock writing(write_mutex_);
  if (Result<> done = log_->bytes() > 0 ? cut(now) : Result<>(); !done) return done;
  const std::unique_lock lock(read_mutex_);
  const Timestamp opened = std::min(head->range().from, now);
  written_at_ = head->samples() > 0 ? head->range().to - kMaxSampleSkew : 0;
  start_head(std::move(head), std::move(log), opened);
  return {};
}

// The head would refuse every sample as out of order until the clock has caught up.
bool ServiceSeries::has_clock_gone_back(Timestamp now) const {
  return std::chrono::milliseconds(written_at_ - now) >= skerry::internal::kMinClockJump;
}

bool ServiceSeries::is_cut_due(Timestamp now) const {
  if (now < next_cut_attempt_ && now >= next_cut_attempt_ - kCutRetryDelay) return false;
  if (head_->index().size() == 0) return false;
  if (unsaved_ || has_clock_gone_back(now)) return true;
  // Series that have ended do not count against the limit, but take memory until the next head.
  const std::size_t ended = head_->index().size() - head_->active_series();
  if (2 * ended >= head_->active_series() &&
      (ended >= kMinEndedSeries || 2 * head_->index().memory_bytes() >= room(0).max_index_bytes)) {
    return true;
  }
  if (log_->bytes() >= std::min(max_log_bytes_, context_.total_quota / 4)) return true;
  if (now - opened_ >= block_span(context_.settings)) return true;
  return head_->samples() >= std::max(kMinBlockSamples, kMinBlockSamplesPerSeries * head_->index().size()) &&
         head_->range().to - head_->range().from >= kBlockSpan;
}

Result<> ServiceSeries::cut(Timestamp now, std::span<const SeriesId> ended) {
  std::shared_ptr<const Block> block;
  Timestamp active_at = now;
  if (head_->samples() > 0) {
    const std::string& log_path = log_->path();
    const std::string path = log_path.substr(0, log_path.size() - kLogSuffix.size()).append(kBlockSuffix);
    Result<std::shared_ptr<Block>> written = Block::write(context_.disk, path, name(), contents_of(*head_));
    next_cut_attempt_ = written ? 0 : now + kCutRetryDelay;
    if (!written) return fail(std::move(written));
    block = *std::move(written);
    // A sender of history is active at the time of its samples.
    if (now - opened_ < block_span(context_.settings)) active_at = std::min(now, head_->range().to);
  }
  return replace_head(std::move(block), active_at, now, ended);
}

Result<> ServiceSeries::replace_head(std::shared_ptr<const Block> block, Timestamp active_at, Timestamp now,
                                     std::span<const SeriesId> ended) {
  std::unique_ptr<Head> next =
      head_->successor(active_at - kActiveSeriesWindow, has_clock_gone_back(now) ? now - 1 : INT64_MAX, ended);
  written_at_ = now;
  // The next start removes a log that is left beside its block.
  Result<> removed = log_->exists() ? context_.remover.remove(log_->path()) : Result<>();
  const std::unique_lock lock(read_mutex_);
  // The log goes first, or bytes() would count the samples twice for a moment, and a quota might evict for them.
  start_head(std::move(next), make_log(), now);
  if (block != nullptr) insert(std::move(block));
  return removed;
}

bool ServiceSeries::is_oldest_deleted() const {
  std::string path;
  read([&](const Head&, const Blocks& blocks) { path = blocks.front()->path(); });
  return is_missing(context_.disk, path);
}

Result<std::uint64_t> ServiceSeries::remove_oldest(IfStuck if_stuck) {
  const std::scoped_lock writing(write_mutex_);
  if (blocks_.empty()) return give_up_log(if_stuck);
  const std::shared_ptr<const Block> block = blocks_.front();
  if (Result<> removed = context_.remover.remove(block->path(), if_stuck); !removed) return fail(std::move(removed));
  erase(block);
  return block->samples();
}

Result<> ServiceSeries::end_series(std::span<const std::vector<Matcher>> selectors, TimeRange range, Timestamp now,
                                   std::vector<std::uint64_t>& ended) {
  const std::scoped_lock writing(write_mutex_);
  std::vector<SeriesId> ending;
  bool has_samples = false;
  for (const SeriesId series : select_any(head_->index(), selectors)) {
    has_samples = has_samples || overlap(head_->range(series), range);
    if (const Timestamp newest = head_->newest_time(series); !overlap({newest, newest}, range)) continue;
    ending.push_back(series);
    ended.push_back(head_->index().hash(series));
  }
  return has_samples || !ending.empty() ? cut(now, ending) : Result<>();
}

// A query that misses the file of the old block finds the new one in its next round.
Result<> ServiceSeries::replace_block(const std::shared_ptr<const Block>& old,
                                      const std::shared_ptr<const Block>& next) {
  const std::scoped_lock writing(write_mutex_);
  if (std::ranges::count(blocks_, old) == 0)
    return next != nullptr ? context_.remover.remove(next->path()) : Result<>();
  // A log that was left beside the block would bring its samples back at the next start.
  const std::string log = old->path().substr(0, old->path().size() - kBlockSuffix.size()).append(kLogSuffix);
  Result<> removed = is_missing(context_.disk, log) ? Result<>() : context_.disk.remove(log);
  if (next != nullptr) {
    const std::unique_lock lock(read_mutex_);
    insert(next);
  }
  if (removed) removed = context_.remover.remove(old->path(), IfStuck::kKeep);
  if (removed) erase(old);
  if (!removed && next != nullptr && context_.remover.remove(next->path(), IfStuck::kKeep)) erase(next);
  return removed;
}

// The block is usually smaller than the log, so it fits into the log's space and nothing is lost.
Result<std::uint64_t> ServiceSeries::give_up_log(IfStuck if_stuck) {
  if (Result<> removed = context_.remover.remove(log_->path(), if_stuck); !removed) return fail(std::move(removed));
  log_ = make_log();
  log_bytes_ = 0;
  const Timestamp now = sample_time_now();
  // Samples that wait in memory keep the alerts working while the disk is full.
  if (cut(now) || unsaved_) return 0;
  const std::uint64_t samples = head_->samples();
  if (Result<> replaced = replace_head(nullptr, now, now); !replaced) return fail(std::move(replaced));
  return samples;
}

bool ServiceSeries::can_give_up_log() const { return log_bytes_ >= kMinEvictedLogBytes; }

Result<> ServiceSeries::make_removable() { return compact(0, sample_time_now()); }

std::chrono::milliseconds ServiceSeries::age_of_oldest(Time now) const {
  const std::shared_lock lock(read_mutex_);
  if (blocks_.empty() && head_->samples() == 0) return {};
  const std::chrono::milliseconds newest_sample(blocks_.empty() ? head_->range().to : blocks_.front()->range().to);
  return std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()) - newest_sample;
}

void ServiceSeries::remember(std::span<const MetricMetadata> metadata, Timestamp now) {
  for (const MetricMetadata& metric : metadata) {
    auto known = metadata_.find(metric.name);
    if (known == metadata_.end()) {
      if (metadata_.size() >= kMaxMetadataPerService || metadata_text(metric.name) != metric.name) continue;
      known = metadata_.emplace(metric.name, KnownMetric()).first;
    }
    MetricMetadata& kept = known->second.metadata;
    if (kept.name.empty() || kept.type != metric.type || kept.help != metric.help || kept.unit != metric.unit) {
      kept = {metric.name, metadata_text(metric.type), metadata_text(metric.help), metadata_text(metric.unit)};
    }
    known->second.seen = now;
  }
}

// With two reserves, the series of the other services do not matter.
Head::Room ServiceSeries::room(std::size_t reserves) const {
  const MetricsSettings& settings = context_.settings;
  const std::size_t reserved = reserves * reserve_beyond(max_series_);
  const std::size_t total = settings.max_total_series + reserves * reserve_beyond(settings.max_total_series);
  const std::size_t unused = total - std::min(total, context_.active_series.load());
  const std::size_t of_total =
      reserves > 1 ? SIZE_MAX : std::max(active_series_ + unused, settings.guaranteed_series());
  const std::size_t index_bytes = std::min(max_series_, settings.max_total_series) * kIndexBytesPerSeries;
  return {.max_series = std::min(max_series_ + reserved, of_total),
          .max_index_bytes = std::max(kMinIndexBytes, index_bytes) + reserved * kIndexBytesPerSeries};
}

Head::Limits ServiceSeries::limits_for(const SeriesWrite& write, Timestamp now) const {
  const bool is_small_rule =
      write.origin == WriteOrigin::kRule && write.samples.size() <= reserve_beyond(max_series_) / 10;
  const Head::Room general = room(write.origin == WriteOrigin::kHealth ? 2 : (is_small_rule ? 1 : 0));
  return {.times = {now - context_.settings.retention.count(), now + kMaxSampleSkew},
          .room = general,
          .request_room = write.origin == WriteOrigin::kScrape ? room(1) : general,
          .at_limit = name() == kOtherServices ? SampleDrop::kServiceLimit : SampleDrop::kSeriesLimit,
          .late_window = write.origin == WriteOrigin::kSender ? context_.settings.out_of_order_window.count() : 0};
}

Result<> ServiceSeries::append_to_log(std::string_view record) {
  if (record.empty()) return {};
  if (unsaved_) return fail(*unsaved_);
  if (log_->bytes() < 2 * max_log_bytes_) return log_->append(record);
  return fail(Error::resource_exhausted("{} is full and cannot be turned into a block", log_->path()));
}

bool ServiceSeries::may_hold_unsaved() const {
  const std::uint64_t limit = context_.settings.max_unsaved_size.value;
  return context_.unsaved_bytes < limit || unsaved_bytes_ < limit / kUnsavedShares;
}

Result<> ServiceSeries::store(const SeriesWrite& write, Timestamp now, WriteReport& report) {
  const std::unique_lock lock(read_mutex_);
  remember(write.metadata, now);
  if (head_->index().size() == 0) opened_ = written_at_ = now;
  written_at_ = std::max(written_at_, now);
  const Head::Prepared prepared = head_->prepare(write, limits_for(write, now), report);
  Result<> logged = append_to_log(prepared.record);
  if (!logged && write.origin != WriteOrigin::kSender && may_hold_unsaved()) {
    report.unsaved = unsaved_ = std::exchange(logged, Result<>()).error();
    unsaved_bytes_ += prepared.record.size();
    context_.unsaved_bytes += prepared.record.size();
  }
  if (logged) {
    const std::uint64_t thinned = head_->thinned_exemplars();
    head_->commit(prepared);
    context_.evicted_exemplars += head_->thinned_exemplars() - thinned;
  } else {
    head_->abandon(prepared, now);
    report.dropped[static_cast<std::size_t>(SampleDrop::kDisk)] += std::exchange(report.stored, 0);
  }
  count_active_series();
  context_.unchecked_bytes += log_->bytes() - log_bytes_.exchange(log_->bytes());
  return logged;
}

Result<> ServiceSeries::write(const SeriesWrite& write, Timestamp now, WriteReport& report) {
  const std::scoped_lock writing(write_mutex_);
  // maintain() tries again and reports the error.
  if (is_cut_due(now)) (void)cut(now);
  return store(write, now, report);
}

Result<> ServiceSeries::maintain(Timestamp now) {
  const std::scoped_lock writing(write_mutex_);
  {
    const std::unique_lock lock(read_mutex_);
    const Timestamp max_age = std::min(kBlockSpan, context_.settings.retention.count());
    std::erase_if(metadata_, [&](const auto& entry) { return now - entry.second.seen > max_age; });
    if (std::abs(now - retired_at_) >= kActiveSeriesWindow) {
      retired_at_ = now;
      head_->retire_idle_series();
      count_active_series();
    }
  }
  next_cut_attempt_ = 0;
  const Result<> done = is_cut_due(now) || log_->is_deleted() ? cut(now) : Result<>();
  const Result<> synced = log_->sync();
  return done ? synced : done;
}

Result<> ServiceSeries::close(Timestamp now) {
  const std::scoped_lock writing(write_mutex_);
  if (!unsaved_ && !log_->is_deleted() && log_->bytes() <= kMaxLogBytesAtClose) return log_->sync();
  Result<> done = cut(now);
  if (done) return done;
  const Result<> synced = log_->sync();
  return unsaved_ ? done : synced;
}

Result<> ServiceSeries::compact(std::uint64_t max_log_bytes, Timestamp now) {
  const std::scoped_lock writing(write_mutex_);
  return log_->bytes() > max_log_bytes ? cut(now) : Result<>();
}

void ServiceSeries::read(const std::function<void(const Head&, const Blocks&)>& use) const {
  const std::shared_lock lock(read_mutex_);
  use(*head_, blocks_);
}

bool ServiceSeries::empty() const {
  const std::shared_lock lock(read_mutex_);
  return bytes() == 0 && head_->index().size() == 0 && metadata_.empty();
}

void ServiceSeries::add_metadata_to(std::map<std::string, MetricMetadata>& all) const {
  const std::shared_lock lock(read_mutex_);
  for (const auto& [name, known] : metadata_) all.emplace(name, known.metadata);
}

}  // namespace skerry::platform::collector::tsdb
