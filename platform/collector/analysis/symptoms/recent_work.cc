// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/recent_work.h"

#include <opentelemetry/proto/collector/trace/v1/trace_service.pb.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "platform/collector/analysis/peers.h"
#include "platform/collector/analysis/span_metrics.h"
#include "platform/collector/traces/requests/request_summary.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

constexpr Timestamp kSlotLength = 5'000;
constexpr Timestamp kWindowLength = std::chrono::milliseconds(kWorkWindow).count();
constexpr Timestamp kMaxWindowLength = std::chrono::milliseconds(kMaxWorkWindow).count();

// Also those of Spring and of other frameworks, whose paths have a prefix or a suffix.
bool is_health_check(const OtlpSpan& span) {
  const std::string& name = span.name();
  return is_probe_span(span) || name.contains("/actuator/") || name.ends_with("/health") ||
         name.contains(" /health/") || name.ends_with("/healthcheck") || name.ends_with("/readiness") ||
         name.ends_with("/liveness");
}

// SDKs differ in which statuses fail a span. A server that does not know an HTTP method, as a scanner's, refuses it.
bool has_failed_its_work(const OtlpSpan& span) {
  const std::string http = first_attribute(span.attributes(), {"http.response.status_code", "http.status_code"});
  if (http == "501" || http == "505") return false;
  return has_failed(span) ? status_of_span(span).value_or(0) / 100 != 4 : http.starts_with('5');
}

std::optional<WorkKind> work_kind_of(const OtlpSpan& span) {
  switch (span.kind()) {
    case OtlpSpan::SPAN_KIND_SERVER:
      return is_health_check(span) ? std::nullopt : std::optional(WorkKind::kRequest);
    case OtlpSpan::SPAN_KIND_CONSUMER:
      return WorkKind::kEvent;
    case OtlpSpan::SPAN_KIND_CLIENT:
      return span.parent_span_id().empty() && is_probe_span(span) ? std::nullopt : std::optional(WorkKind::kCall);
    case OtlpSpan::SPAN_KIND_INTERNAL:
    case OtlpSpan::SPAN_KIND_PRODUCER:
      return span.parent_span_id().empty() ? std::optional(WorkKind::kBackground) : std::nullopt;
    default:
      return std::nullopt;
  }
}

}  // namespace

// A batch brings the spans of several seconds at once, so their own times are better, unless their clock is off.
Timestamp end_by_own_clock(const OtlpSpan& span, Timestamp now) {
  const auto end = static_cast<Timestamp>(span.end_time_unix_nano() / 1'000'000);
  return end > now || end < now - kWindowLength / 2 ? now : end;
}

void WorkCounts::add(const WorkCounts& other) {
  all += other.all;
  failed += other.failed;
  weight += other.weight;
  failed_weight += other.failed_weight;
  for (std::size_t i = 0; i < longer.size(); ++i) longer[i] += other.longer[i];
}

// What is left of the slots is the window.
void RecentWork::Operation::expire(Timestamp now) {
  std::uint32_t spans = 0;
  auto first = slots.end();
  while (first != slots.begin()) {
    const Timestamp age = now - first[-1].start - kSlotLength;
    // A slot from the future is from before the clock was set back.
    if (age < -kWindowLength || age > (spans < kMinWindowSpans ? kMaxWindowLength : kWindowLength)) break;
    spans += (--first)->counts.all;
  }
  slots.erase(slots.begin(), first);
  const Timestamp oldest = std::min(now - 2 * kWindowLength, slots.empty() ? now : slots.front().start - kSlotLength);
  const auto is_outside = [&](const WorkExample& one) { return one.end < oldest || one.end > now + kWindowLength; };
  std::erase_if(failed, is_outside);
  std::erase_if(slow, is_outside);
}

void RecentWork::add(const OtlpTraceRequest& request, Timestamp now) {
  const std::lock_guard lock(mutex_);
  if (std::abs(now - expired_at_) > kWindowLength) expire(now);
  for (const auto& resource_spans : request.resource_spans()) {
    const ServiceKey service(service_of(resource_spans.resource()), namespace_of(resource_spans.resource()));
    for (const auto& scope_spans : resource_spans.scope_spans()) {
      for (const OtlpSpan& span : scope_spans.spans()) {
        if (is_sampled(resource_spans.resource(), span)) add_span(service, span, now);
      }
    }
    if (const auto known = services_.find(service); known != services_.end())
      known->second.latest_instance = instance_of(resource_spans.resource());
  }
}

void RecentWork::add_span(const ServiceKey& service, const OtlpSpan& span, Timestamp now) {
  const std::optional<WorkKind> kind = work_kind_of(span);
  if (!kind || !telemetry::TraceId::from_bytes(span.trace_id())) return;
  bool failed = kind == WorkKind::kRequest || kind == WorkKind::kCall ? has_failed_its_work(span) : has_failed(span);
  std::string name;
  if (kind == WorkKind::kCall) {
    // A database's errors include those that its callers provoke on purpose, such as a duplicate key.
    const SpanPeer peer = peer_of(span);
    if (!peer.database_system.empty() || peer.name.empty() || peer.name.starts_with("etcdserverpb.")) return;
    name = peer.distinct_name();
    failed = failed && !was_refused_or_cancelled(span);
  } else {
    name = telemetry::bounded_text(span.name(), kMaxSpanNameLabelBytes);
  }
  const double seconds = static_cast<double>(duration_of_span(span)) / 1e9;
  const bool is_timed = !failed && (kind == WorkKind::kRequest || kind == WorkKind::kEvent);
  const bool is_long = is_timed && seconds > kSlowBounds.front();
  if (name.empty()) name = "(unnamed)";
  count(operation_for(service, *kind, std::move(name), failed || is_long), span, failed, is_timed, now);
  if (kind == WorkKind::kRequest) count(operation_for(service, *kind, "", failed), span, failed, false, now);
}

void RecentWork::count(Operation* operation, const OtlpSpan& span, bool failed, bool is_timed, Timestamp now) const {
  if (operation == nullptr) return;
  const double seconds = static_cast<double>(duration_of_span(span)) / 1e9;
  const bool is_long = is_timed && seconds > kSlowBounds.front();
  const auto weight = static_cast<float>(sampling_weight(span.trace_state()));

  const Timestamp slot = now - now % kSlotLength;
  if (operation->slots.empty() || operation->slots.back().start != slot) operation->slots.push_back({slot});
  WorkCounts& counts = operation->slots.back().counts;
  ++counts.all;
  if (failed) ++counts.failed;
  counts.weight += weight;
  if (failed) counts.failed_weight += weight;
  for (std::size_t i = 0; is_timed && i < kSlowBounds.size() && seconds > kSlowBounds[i]; ++i) ++counts.longer[i];

  const Timestamp end = end_by_own_clock(span, now);
  operation->last_end = std::abs(end - operation->last_end) > kWindowLength ? end : std::max(operation->last_end, end);
  if (!failed && !is_long) return;
  std::vector<WorkExample>& examples = failed ? operation->failed : operation->slow;
  const auto length = static_cast<Timestamp>(std::min(seconds * 1000, static_cast<double>(kMaxWindowLength)));
  WorkExample example{*telemetry::TraceId::from_bytes(span.trace_id()), span.span_id(), span.start_time_unix_nano(),
                      end - length, end};
  if (!examples.empty() && std::abs(end - examples.back().end) < spacing_) {
    // A long span must not hide behind one that is only a little slow.
    if (!failed && example.seconds() > 2 * examples.back().seconds()) examples.back() = std::move(example);
    return;
  }
  if (examples.size() == kMaxExamples) examples.erase(examples.begin());
  examples.insert(std::ranges::upper_bound(examples, end, {}, &WorkExample::end), std::move(example));
}

RecentWork::Operation* RecentWork::operation_for(const ServiceKey& service, WorkKind kind, std::string name,
                                                 bool is_troubled) {
  auto known = services_.find(service);
  if (known == services_.end() && count_ >= kMaxWatchedOperations) {
    if (!is_troubled) return nullptr;
    Operations& largest = std::ranges::max_element(services_, {}, [](const auto& one) {
                            return one.second.operations.size();
                          })->second.operations;
    if (largest.size() < 2) return nullptr;
    largest.erase(largest.begin());
    --count_;
  }
  if (known == services_.end()) known = services_.try_emplace(service).first;
  Operations& operations = known->second.operations;
  std::pair key(kind, std::move(name));
  if (const auto found = operations.find(key); found != operations.end()) return &found->second;
  if (operations.size() >= kMaxServiceOperations || count_ >= kMaxWatchedOperations) {
    if (!is_troubled || operations.empty()) return nullptr;
    operations.erase(std::ranges::min_element(operations, {}, [](const auto& one) { return one.second.last_end; }));
    --count_;
  }
  ++count_;
  return &operations[std::move(key)];
}

void RecentWork::expire(Timestamp now) {
  expired_at_ = now;
  for (auto& service : services_) {
    for (auto& operation : service.second.operations) operation.second.expire(now);
    count_ -= std::erase_if(service.second.operations, [](const auto& one) { return one.second.slots.empty(); });
  }
  std::erase_if(services_, [](const auto& one) { return one.second.operations.empty(); });
}

std::vector<WorkWindow> RecentWork::troubled(Timestamp now) {
  std::vector<WorkWindow> found;
  const std::lock_guard lock(mutex_);
  expire(now);
  for (const auto& [name, service] : services_) {
    for (const auto& [key, operation] : service.operations) {
      if (operation.failed.empty() && operation.slow.empty()) continue;
      WorkCounts counts;
      for (const Slot& slot : operation.slots) counts.add(slot.counts);
      if (counts.failed == 0 && counts.longer.front() == 0) continue;
      found.push_back({{name.first, key.first, key.second, name.second},
                       counts,
                       operation.failed,
                       operation.slow,
                       operation.last_end});
    }
  }
  return found;
}

std::map<std::string, std::string> RecentWork::working(Timestamp now) {
  const auto is_recent = [now](const Operations::value_type& one) {
    const WorkKind kind = one.first.first;
    return (kind == WorkKind::kRequest || kind == WorkKind::kEvent) && now - one.second.last_end <= kWindowLength;
  };
  std::map<std::string, std::string> found;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, service] : services_) {
    if (std::ranges::any_of(service.operations, is_recent)) found[name.first] = service.latest_instance;
  }
  return found;
}

// A service's sidecar may send spans without the namespace.
std::set<std::string> RecentWork::ambiguous_names() {
  std::set<std::string> seen;
  std::set<std::string> found;
  const std::lock_guard lock(mutex_);
  for (const auto& [name, service] : services_) {
    if (!name.second.empty() && !seen.insert(name.first).second) found.insert(name.first);
  }
  return found;
}

}  // namespace skerry::platform::collector
