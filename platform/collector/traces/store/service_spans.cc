// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/service_spans.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "skerry/base/clock.h"

namespace skerry::platform::collector {
namespace {

Operation operation_of(const OperationSummary& summary) {
  return {summary.name, std::string(span_kind_name(summary.kind))};
}

void extend(Release& release, const Release& more) {
  release.first_start = std::min(release.first_start, more.first_start);
  release.last_start = std::max(release.last_start, more.last_start);
}

}  // namespace

std::uint64_t ServiceSpans::spans() const {
  std::uint64_t count = active_ != nullptr ? active_->index().entries().size() : 0;
  for (const Sealed& segment : sealed_) count += segment.spans;
  return count;
}

ServiceSpans::Time ServiceSpans::last_written() const {
  if (active_ != nullptr) return active_->last_written();
  return sealed_.empty() ? Time() : sealed_.back().written;
}

std::optional<ServiceSpans::Time> ServiceSpans::oldest_sealed(Time now) const {
  const auto dated = std::ranges::find_if(sealed_, [now](const Sealed& segment) { return segment.written <= now; });
  if (dated == sealed_.end()) return std::nullopt;
  return dated->written;
}

std::chrono::milliseconds ServiceSpans::age_of_oldest(Time now) const {
  return std::chrono::floor<std::chrono::milliseconds>(now - oldest_sealed(now).value_or(now));
}

void ServiceSpans::add_sealed(std::uint64_t number, const StoredSummary& stored) {
  seal();
  remember(number, stored);
}

void ServiceSpans::activate(std::unique_ptr<Segment> segment) {
  seal();
  active_ = std::move(segment);
  active_since_ = system_now();
}

void ServiceSpans::seal() {
  if (active_ == nullptr) return;
  StoredSummary stored{.summary = summarize(*active_)};
  // Releases without retention wrote no summaries. Their segments get a full retention from the upgrade.
  stored.summary.written = std::max(stored.summary.written, active_since_);
  stored.bytes = files_.write_summary(*active_, stored.summary);
  remember(active_->number(), stored);
  active_.reset();
}

void ServiceSpans::remember(std::uint64_t number, const StoredSummary& stored) {
  const SegmentSummary& summary = stored.summary;
  sealed_.push_back({number, summary.segment_bytes + stored.bytes, summary.spans, summary.min_start, summary.max_start,
                     summary.written});
  sealed_bytes_ += sealed_.back().bytes;
  for (const OperationSummary& one : summary.operations) {
    Operation operation = operation_of(one);
    if (operations_.size() < kMaxListedOperations || operations_.contains(operation)) {
      operations_[std::move(operation)] = number;
    }
  }
  for (const Release& release : summary.releases) {
    SealedRelease& known = releases_.try_emplace(release.version, SealedRelease{release, number}).first->second;
    extend(known.release, release);
    known.last_segment = number;
    if (releases_.size() <= kMaxListedReleases) continue;
    releases_.erase(std::ranges::min_element(releases_, {}, [](const auto& one) { return one.second.last_segment; }));
  }
}

void ServiceSpans::close_reader() {
  if (active_ != nullptr) active_->close_reader();
}

bool ServiceSpans::is_oldest_deleted() const {
  return files_.is_deleted(sealed_.empty() ? active_->number() : sealed_.front().number);
}

Result<std::uint64_t> ServiceSpans::remove_oldest(IfStuck if_stuck) {
  Result<> removed = files_.remove(sealed_.empty() ? active_->number() : sealed_.front().number, if_stuck);
  if (!removed) return fail(std::move(removed));
  if (sealed_.empty()) return std::exchange(active_, nullptr)->index().entries().size();
  const Sealed oldest = sealed_.front();
  sealed_.pop_front();
  sealed_bytes_ -= oldest.bytes;
  std::erase_if(operations_, [&](const auto& one) { return one.second == oldest.number; });
  std::erase_if(releases_, [&](const auto& one) { return one.second.last_segment == oldest.number; });
  return oldest.spans;
}

void ServiceSpans::list_segments(std::uint64_t from, std::uint64_t to, std::vector<SegmentRef>& out) const {
  for (const Sealed& segment : sealed_) {
    if (segment.max_start >= from && segment.min_start <= to) out.push_back({segment.number, segment.max_start});
  }
  if (active_ != nullptr && active_->index().max_start() >= from && active_->index().min_start() <= to) {
    out.push_back({active_->number(), active_->index().max_start(), active_});
  }
}

std::vector<Operation> ServiceSpans::operations() const {
  std::set<Operation> found;
  for (const auto& [operation, segment] : operations_) found.insert(operation);
  if (active_ != nullptr) {
    const SegmentSummary summary = summarize(*active_);
    for (const OperationSummary& one : summary.operations) found.insert(operation_of(one));
  }
  return {found.begin(), found.end()};
}

std::vector<Release> ServiceSpans::releases() const {
  std::map<std::string, Release> by_version;
  for (const auto& [version, known] : releases_) by_version.emplace(version, known.release);
  if (active_ != nullptr) {
    const SegmentSummary summary = summarize(*active_);
    for (const Release& one : summary.releases) extend(by_version.try_emplace(one.version, one).first->second, one);
  }
  std::vector<Release> found;
  for (auto& [version, release] : by_version) found.push_back(std::move(release));
  std::ranges::sort(found, {}, [](const Release& one) { return std::tie(one.first_start, one.version); });
  return found;
}

}  // namespace skerry::platform::collector
