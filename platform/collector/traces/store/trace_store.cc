// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/trace_store.h"

#include <fcntl.h>
#include <opentelemetry/proto/collector/trace/v1/trace_service.pb.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <limits>
#include <mutex>
#include <ranges>
#include <set>
#include <tuple>

#include "platform/collector/storage/damage.h"
#include "platform/collector/storage/memory_budget.h"
#include "platform/collector/traces/store/call_counter.h"
#include "platform/collector/traces/store/sealed_segments.h"
#include "platform/collector/traces/store/segment.h"
#include "platform/collector/traces/store/service_spans.h"
#include "platform/collector/traces/store/trace_search.h"
#include "skerry/base/clock.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

/// A service's quota and retention are spread over this many segments, which are evicted one at a time.
constexpr std::uint64_t kSegmentsPerQuota = 8;
constexpr std::uint64_t kMinSegmentBytes = 16 * 1024;
constexpr std::uint64_t kMaxSegmentBytes = 4 * 1024 * 1024;
/// A segment is sealed after this time even if it is not full, so that it can expire.
constexpr std::chrono::milliseconds kMaxSegmentAge = std::chrono::hours(1);
/// A name that has come and gone must not keep a file open. Later segments stay open, or a rare sender would get many.
constexpr std::chrono::milliseconds kFirstSegmentIdleTimeout = std::chrono::minutes(1);
/// The memory that a stored byte may take in a response.
constexpr std::size_t kResponseGrowth = 8;
constexpr std::uint64_t kEndOfTime = std::numeric_limits<std::uint64_t>::max();

StorageLimits storage_limits_of(const TraceStoreOptions& options) {
  StorageLimits limits{.retention = options.retention,
                       .service_quota_bytes = options.service_quota_bytes,
                       .total_quota_bytes = options.total_quota_bytes,
                       .max_services = options.max_services,
                       .min_free_bytes = options.min_free_bytes,
                       .evict_when_full = true,
                       .idle_timeout = options.stale_after};
  for (const auto& [name, own] : options.services) limits.services[name] = {own.quota_bytes, own.retention};
  return limits;
}

std::uint64_t segment_bytes_for(std::uint64_t quota_bytes) {
  return std::clamp(quota_bytes / kSegmentsPerQuota, kMinSegmentBytes, kMaxSegmentBytes);
}

// Estimates what a message takes once it is decoded and written as JSON. `parts` counts its nested messages.
std::size_t response_bytes(const google::protobuf::MessageLite& message, int parts) {
  return kResponseGrowth * message.ByteSizeLong() + 256 * static_cast<std::size_t>(parts);
}

std::size_t response_bytes(const OtlpSpan& span) {
  int parts = 2 + span.attributes_size() + span.links_size();
  for (const auto& event : span.events()) parts += 1 + event.attributes_size();
  return response_bytes(span, parts);
}

static_assert(kMaxSpanBytes <= kMaxRecordBytes / 2);

// What is left for the traces of one response.
struct ResponseRoom {
  std::size_t spans = kMaxSpansPerSearch;
  std::size_t spans_per_trace = 0;
  MemoryBudget bytes;
  /// Kept for the first span of each trace, so that a trace is shown as truncated instead of missing.
  MemoryBudget first_spans;
};

// Gathers the spans of one trace from several segments.
struct TraceParts {
  StoredTrace trace;
  /// A client that gets no response resends its spans, so deduplicate by span ID, kind and service.
  std::set<std::tuple<std::uint64_t, int, std::string_view>> seen = {};
  std::set<const SpanOrigin*> origins = {};

  /// Adds the spans that have room, and deducts them.
  void add_from(const Segment& segment, ResponseRoom& room) {
    segment.index().for_each_of_trace(trace.id, [&](const SpanIndex::Entry& entry) {
      if (!trace.spans.empty() && (trace.spans.size() >= room.spans_per_trace || room.spans == 0))
        trace.truncated = true;
      if (trace.truncated) return;
      std::optional<StoredSpan> stored = segment.read(entry);
      if (!stored || stored->span.trace_id() != trace.id.bytes()) return;
      const SpanOrigin& origin = *stored->origin;
      const std::tuple<std::uint64_t, int, std::string_view> key(entry.span, stored->span.kind(), origin.service);
      if (seen.contains(key)) return;
      // A response repeats the resource and the scope for each trace, and the scope's name and version for each span.
      std::size_t bytes =
          response_bytes(stored->span) + kResponseGrowth * (origin.scope.name().size() + origin.scope.version().size());
      if (origins.insert(&origin).second) {
        bytes += response_bytes(origin.resource, origin.resource.attributes_size()) +
                 response_bytes(origin.scope, origin.scope.attributes_size());
      }
      trace.truncated = !room.bytes.take(bytes) && !(trace.spans.empty() && room.first_spans.take(bytes));
      if (trace.truncated) return;
      seen.insert(key);
      trace.spans.push_back(*std::move(stored));
      if (room.spans > 0) --room.spans;
    });
  }
};

}  // namespace

// The spans of one request, by service. Deques, because items refer to payloads and spans by address.
struct TraceStore::Batch {
  std::deque<std::string> origin_payloads;
  std::deque<OtlpSpan> renamed;
  std::map<std::string, std::vector<Segment::Item>> items;
};

TraceStore::TraceStore(disk::Disk& disk, std::string directory, TraceStoreOptions options, FreeSpace free_space)
    : disk_(disk),
      directory_(std::move(directory)),
      options_(std::move(options)),
      free_space_(std::move(free_space)),
      sealed_(std::make_unique<SealedSegments>(disk_, remover_, directory_)),
      rule_(storage_limits_of(options_)) {}

TraceStore::~TraceStore() = default;

Result<std::unique_ptr<TraceStore>> TraceStore::open(const std::filesystem::path& directory,
                                                     TraceStoreOptions options) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) return fail(system_error(error.value(), "creating " + directory.string()));
  const std::filesystem::path lock_path = directory / "LOCK";
  UniqueFd lock(::open(lock_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return fail(system_error(errno, "opening " + lock_path.string()));
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return fail(Error::failed_precondition("{} is in use by another process", directory.string()));
  }
  static disk::PosixDisk real_disk;
  Result<std::unique_ptr<TraceStore>> store = open(real_disk, directory.string(), std::move(options));
  if (store) (*store)->lock_ = std::move(lock);
  return store;
}

Result<std::unique_ptr<TraceStore>> TraceStore::open(disk::Disk& disk, std::string directory, TraceStoreOptions options,
                                                     FreeSpace space) {
  std::unique_ptr<TraceStore> store(new TraceStore(disk, std::move(directory), std::move(options), std::move(space)));
  Result<> loaded = store->load();
  if (!loaded) return fail(std::move(loaded));
  return store;
}

Result<> TraceStore::load() {
  Result<std::vector<std::uint64_t>> numbers = sealed_->list();
  if (!numbers) return fail(std::move(numbers));
  const std::unique_lock lock(mutex_);
  for (const std::uint64_t number : *numbers) {
    next_number_ = number + 1;
    if (Result<> loaded = load_segment(number); !loaded) return loaded;
  }
  // The quotas may be smaller than when the files were written.
  for (const auto& [name, service] : services_) (void)rule_.keep_quota(*service);
  (void)rule_.keep_total_quota(stored_services());
  forget_empty_services();
  skerry::internal::RetentionClock::Time newest;
  for (const auto& [name, service] : services_) newest = std::max(newest, service->last_written());
  if (!services_.empty()) clock_.resume(newest, options_.retention);
  publish_statistics();
  return {};
}

Result<> TraceStore::load_segment(std::uint64_t number) {
  const std::string path = sealed_->segment_path(number);
  const std::uint64_t size = disk_.size(path).value_or(0);
  if (const std::optional<StoredSummary> stored = sealed_->read_summary(number);
      stored && stored->summary.segment_bytes == size) {
    add_service(stored->summary.service).add_sealed(number, *stored);
    return {};
  }
  Result<std::unique_ptr<Segment>> segment = Segment::open(disk_, path, number);
  if (!segment) {
    if (!is_unreadable_file(segment.error())) return fail(std::move(segment));
    statistics_.torn_bytes += size;
    if (segment.error().code() != Code::kDataLoss) {
      unreadable_files_.push_back(left_out(segment.error()));
      return {};
    }
    // The header was never written or was lost, so the file holds no usable spans.
    (void)sealed_->remove(number, IfStuck::kForget);
    return {};
  }
  statistics_.torn_bytes += (*segment)->lost_bytes();
  sealed_->remove_summary(number);
  ServiceSpans& service = add_service((*segment)->service());
  service.activate(*std::move(segment));
  return {};
}

TraceStore::Batch TraceStore::sort_spans(const OtlpTraceRequest& request, AppendOutcome& outcome) const {
  Batch batch;
  const auto reject = [&](std::size_t count, std::string_view why) {
    outcome.rejected += count;
    if (outcome.message.empty()) outcome.message = why;
  };
  for (const auto& resource_spans : request.resource_spans()) {
    const std::string service = service_of(resource_spans.resource());
    for (const auto& scope_spans : resource_spans.scope_spans()) {
      const std::string& origin =
          batch.origin_payloads.emplace_back(encode_origin(resource_spans.resource(), scope_spans.scope()));
      if (origin.size() > kMaxOriginRecordBytes) {
        reject(static_cast<std::size_t>(scope_spans.spans_size()), "the resource is too large");
        continue;
      }
      for (const OtlpSpan& original : scope_spans.spans()) {
        const OtlpSpan* span = &original;
        if (original.name().size() > kMaxOperationBytes) {
          OtlpSpan& renamed = batch.renamed.emplace_back(original);
          renamed.set_name(telemetry::bounded_text(original.name(), kMaxOperationBytes));
          span = &renamed;
        }
        std::optional<SpanKey> key = key_of(*span);
        if (!key) {
          reject(1, "invalid span: trace_id must be 16 bytes and span_id 8 bytes, and neither may be all zeros");
        } else if (span->ByteSizeLong() > options_.max_span_bytes) {
          reject(1, "a span is too large; shorten its attributes, or raise telemetry.traces.max_span_size");
        } else {
          if (!is_sampled(resource_spans.resource(), *span)) key->flags |= SpanKey::kUnsampled;
          batch.items[service].push_back({&origin, span, *key});
        }
      }
    }
  }
  return batch;
}

Result<AppendOutcome> TraceStore::append(const OtlpTraceRequest& request) {
  AppendOutcome outcome;
  const Batch batch = sort_spans(request, outcome);
  const std::unique_lock lock(mutex_);
  Result<> appended;
  for (const auto& [name, items] : batch.items) {
    ServiceSpans* service = service_for(name);
    if (service == nullptr) {
      outcome.rejected += items.size();
      if (outcome.message.empty())
        outcome.message =
            "too many services in the trace store; keep IDs out of service.name, or raise "
            "telemetry.traces.max_services";
      continue;
    }
    appended = append_to(*service, batch);
    if (!appended) break;
    outcome.accepted += items.size();
  }
  forget_empty_services();
  statistics_.accepted_spans += outcome.accepted;
  statistics_.rejected_spans += outcome.rejected;
  if (!appended) ++statistics_.failed_writes;
  publish_statistics();
  if (appended) return outcome;
  // OTLP clients retry UNAVAILABLE, and drop their spans after most other codes.
  return fail(Error::unavailable("the collector cannot store spans: {}", appended.error().message()));
}

ServiceSpans& TraceStore::add_service(const std::string& name) {
  std::unique_ptr<ServiceSpans>& service = services_[name];
  if (service == nullptr) service = std::make_unique<ServiceSpans>(name, *sealed_);
  return *service;
}

// Null when there are too many services.
ServiceSpans* TraceStore::service_for(const std::string& name) {
  if (!services_.contains(name)) {
    if (!rule_.make_place_for(name, stored_services(), clock_.read())) return nullptr;
    forget_empty_services();
  }
  return &add_service(name);
}

// Appends in chunks, so that a segment or quota is never exceeded by more than one chunk.
Result<> TraceStore::append_to(ServiceSpans& service, const Batch& batch) {
  const std::uint64_t max_portion_bytes = segment_bytes_for(rule_.present_quota_of(service.name())) / 4;
  const std::vector<Segment::Item>& items = batch.items.at(service.name());
  for (std::size_t from = 0; from < items.size();) {
    std::vector<Segment::Item> portion;
    std::uint64_t portion_bytes = 0;
    while (from < items.size() && portion_bytes < max_portion_bytes) {
      // sort_spans has computed the size.
      portion_bytes += static_cast<std::uint64_t>(items[from].span->GetCachedSize()) + kRecordHeaderBytes;
      portion.push_back(items[from++]);
    }
    for (int attempts = 1;; ++attempts) {
      Result<> appended = prepare_segment(service, portion_bytes);
      if (appended) appended = service.append(portion);
      if (appended) break;
      const FailedWrite failed{appended.error().code(), attempts, free_space_(directory_)};
      if (!rule_.make_room_after(failed, stored_services())) return fail(rule_.explain(appended.error()));
    }
    (void)rule_.keep_quota(service);
    (void)rule_.keep_total_quota(stored_services());
  }
  return {};
}

// Gives the service an active segment with room for `more_bytes`.
Result<> TraceStore::prepare_segment(ServiceSpans& service, std::uint64_t more_bytes) {
  const Segment* active = service.active();
  const bool has_room =
      active != nullptr && active->bytes() + more_bytes <= segment_bytes_for(rule_.present_quota_of(service.name()));
  // Somebody may have deleted the file to free space, and appending to it would still succeed.
  if (has_room && !sealed_->is_deleted(active->number())) return {};
  rule_.note_free_space(free_space_(directory_), stored_services());
  const std::uint64_t number = next_number_++;
  Result<std::unique_ptr<Segment>> segment =
      Segment::create(disk_, sealed_->segment_path(number), number, service.name());
  if (!segment) return fail(std::move(segment));
  service.activate(*std::move(segment));
  return {};
}

StoredServices TraceStore::stored_services() const { return stored_services_in(std::views::values(services_)); }

void TraceStore::forget_empty_services() {
  std::erase_if(services_, [](const auto& service) { return service.second->empty(); });
}

void TraceStore::expire(std::chrono::system_clock::time_point now) {
  sealed_->close_all();
  remover_.retry();
  // Somebody may have deleted it to free space. If this fails, the writes report it.
  (void)disk_.create_directories(directory_);
  // Milliseconds, because a retention of centuries would overflow nanoseconds.
  const auto age = [now](std::chrono::system_clock::time_point time) {
    return std::chrono::floor<std::chrono::milliseconds>(now - time);
  };
  const std::unique_lock lock(mutex_);
  for (const auto& [name, service] : services_) {
    const std::chrono::milliseconds max_age =
        std::min(kMaxSegmentAge, rule_.retention_of(name) / static_cast<int>(kSegmentsPerQuota));
    const bool has_clock_gone_back = service->active_since() > system_now() + skerry::internal::kMinClockJump;
    const bool has_left = !service->oldest_sealed(now) && age(service->last_written()) >= kFirstSegmentIdleTimeout;
    // Each start opens the last segment anew, which must not keep an idle one from expiring.
    const bool is_old = age(std::min(service->active_since(), service->last_written())) >= max_age;
    if (service->active() != nullptr && (is_old || has_clock_gone_back || has_left)) service->seal();
    service->close_reader();
    (void)rule_.keep_retention_and_quota(*service, now);
  }
  rule_.note_free_space(free_space_(directory_), stored_services());
  (void)rule_.keep_total_quota(stored_services());
  forget_empty_services();
  publish_statistics();
}

std::vector<SegmentRef> TraceStore::segments(std::string_view service, std::uint64_t from, std::uint64_t to) const {
  std::vector<SegmentRef> found;
  {
    const std::shared_lock lock(mutex_);
    for (const auto& [name, spans] : services_) {
      if (service.empty() || name == service) spans->list_segments(from, to, found);
    }
  }
  std::ranges::sort(found, std::greater(), [](const SegmentRef& one) { return std::pair(one.max_start, one.number); });
  return found;
}

// Queries hold the lock only for an active segment, so reading days of spans does not delay appends.
void TraceStore::visit(const SegmentRef& segment, const std::function<void(const Segment&)>& visitor) const {
  if (segment.active != nullptr) {
    const std::shared_lock lock(mutex_);
    visitor(*segment.active);
  } else if (const std::shared_ptr<const Segment> opened = sealed_->open(segment.number)) {
    visitor(*opened);
  }
}

std::optional<StoredTrace> TraceStore::find(const telemetry::TraceId& id) const {
  std::vector<StoredTrace> traces = find_all({&id, 1}, 0, kEndOfTime);
  if (traces.empty()) return std::nullopt;
  return std::move(traces.front());
}

std::vector<StoredTrace> TraceStore::find_all(std::span<const telemetry::TraceId> ids, std::uint64_t from,
                                              std::uint64_t to) const {
  std::vector<TraceParts> parts;
  for (const telemetry::TraceId& id : ids) parts.push_back({.trace = {.id = id, .spans = {}}});
  const std::size_t eighth = options_.max_query_bytes / 8;
  ResponseRoom room{.spans_per_trace = options_.max_spans_per_trace,
                    .bytes = MemoryBudget(7 * eighth),
                    .first_spans = MemoryBudget(eighth)};
  for (const SegmentRef& segment : segments("", from, to)) {
    if (segment.active == nullptr && !sealed_->may_hold_any(segment.number, ids)) continue;
    visit(segment, [&](const Segment& opened) {
      for (TraceParts& part : parts) part.add_from(opened, room);
    });
  }
  std::vector<StoredTrace> traces;
  bool has_missing_trace = false;
  for (TraceParts& part : parts) {
    has_missing_trace = has_missing_trace || (part.trace.spans.empty() && part.trace.truncated);
    if (part.trace.spans.empty()) continue;
    // Among spans with the same start time, a root span comes first.
    std::ranges::sort(part.trace.spans, {}, [](const StoredSpan& stored) {
      return std::tuple(stored.span.start_time_unix_nano(), !stored.span.parent_span_id().empty(),
                        std::string_view(stored.span.span_id()));
    });
    traces.push_back(std::move(part.trace));
  }
  // A trace without room for even one span cannot say so itself.
  if (has_missing_trace && !traces.empty()) traces.back().truncated = true;
  return traces;
}

std::optional<std::uint64_t> TraceStore::feed(TraceSearch& search, const TraceQuery& query,
                                              std::chrono::steady_clock::time_point deadline) const {
  for (const SegmentRef& segment : segments(query.service, query.start_from, query.start_to)) {
    if (search.is_complete(segment.max_start)) break;
    if (segment.max_start < query.start_to && steady_now() >= deadline) return segment.max_start;
    if (segment.active == nullptr) {
      const std::optional<StoredSummary> stored = sealed_->read_summary(segment.number);
      if (stored && !search.may_match(stored->summary)) continue;
    }
    if (!search.may_match(disk_, sealed_->segment_path(segment.number))) continue;
    visit(segment, [&](const Segment& opened) { search.add(opened); });
  }
  return std::nullopt;
}

std::vector<StoredTrace> TraceStore::search(const TraceQuery& query) const {
  if (query.service.empty() || query.limit == 0) return {};
  TraceSearch search(query, kMaxSpansInspected);
  feed(search, query, std::chrono::steady_clock::time_point::max());
  if (search.hits().empty()) return {};
  std::vector<telemetry::TraceId> ids;
  for (const TraceSearch::Hit& hit : search.hits()) ids.push_back(hit.id);
  constexpr auto kMargin = static_cast<std::uint64_t>(std::chrono::nanoseconds(kSearchTraceMargin).count());
  return find_all(ids, std::max(search.hits().back().start, kMargin) - kMargin,
                  std::min(search.hits().front().start, kEndOfTime - kMargin) + kMargin);
}

TraceScan TraceStore::scan(TraceQuery query, std::chrono::steady_clock::time_point deadline) const {
  TraceScan result;
  std::vector<TraceSearch::Hit> hits;
  for (;; query.limit *= 2) {
    TraceSearch search(query, std::numeric_limits<std::size_t>::max());
    result.next_start_to = feed(search, query, deadline);
    hits = search.hits();
    if (hits.size() < query.limit) break;
    const std::uint64_t last = hits.back().start;
    // The limit may have cut off traces with the same start as the last one, so the next step takes all of those.
    if (hits.front().start > last) {
      result.next_start_to = std::max(result.next_start_to.value_or(0), last);
      break;
    }
    if (query.limit >= kMaxTracesPerQuery) {
      if (last > 0) result.next_start_to = std::max(result.next_start_to.value_or(0), last - 1);
      break;
    }
  }
  std::vector<telemetry::TraceId> ids;
  for (const TraceSearch::Hit& hit : hits) {
    if (!result.next_start_to || hit.start > *result.next_start_to) ids.push_back(hit.id);
  }
  if (ids.empty()) return result;
  auto hit = hits.begin();
  for (StoredTrace& trace : find_all(ids, 0, kEndOfTime)) {
    while (hit->id != trace.id) ++hit;
    result.matches.push_back({std::move(trace), hit->start});
  }
  return result;
}

std::vector<std::string> TraceStore::services() const {
  const std::shared_lock lock(mutex_);
  std::vector<std::string> names;
  for (const auto& [name, service] : services_) names.push_back(name);
  return names;
}

std::vector<Operation> TraceStore::operations(std::string_view service) const {
  const std::shared_lock lock(mutex_);
  const auto found = services_.find(service);
  return found == services_.end() ? std::vector<Operation>() : found->second->operations();
}

std::vector<Release> TraceStore::releases(std::string_view service) const {
  const std::shared_lock lock(mutex_);
  const auto found = services_.find(service);
  return found == services_.end() ? std::vector<Release>() : found->second->releases();
}

std::vector<ServiceCall> TraceStore::service_calls(std::uint64_t from, std::uint64_t to) const {
  CallCounter counter(from, to, kMaxSpansInspected);
  for (const SegmentRef& segment : segments("", from, to)) {
    if (counter.is_complete(segment.max_start)) break;
    visit(segment, [&](const Segment& opened) { counter.add(opened); });
  }
  return std::move(counter).calls();
}

void TraceStore::publish_statistics() {
  statistics_.services = services_.size();
  statistics_.forgotten_spans = rule_.expired_records() + rule_.evicted_records();
  statistics_.disk_low = rule_.is_below_floor();
  statistics_.has_stopped_evicting = rule_.has_stopped_evicting();
  statistics_.stored_spans = statistics_.stored_bytes = 0;
  for (const auto& [name, service] : services_) {
    statistics_.stored_spans += service->spans();
    statistics_.stored_bytes += service->bytes();
  }
  const std::scoped_lock lock(published_mutex_);
  published_ = statistics_;
}

TraceStoreStatistics TraceStore::statistics() const {
  const std::scoped_lock lock(published_mutex_);
  TraceStoreStatistics current = published_;
  current.torn_bytes += sealed_->damaged_bytes();
  return current;
}

}  // namespace skerry::platform::collector
