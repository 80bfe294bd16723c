// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/unhandled_messages.h"

#include <opentelemetry/proto/collector/trace/v1/trace_service.pb.h>

#include <algorithm>

#include "platform/collector/analysis/peers.h"
#include "platform/collector/analysis/symptoms/recent_work.h"
#include "platform/collector/traces/requests/request_summary.h"

namespace skerry::platform::collector {
namespace {

/// Until then, the consumer's habits are unknown.
constexpr std::size_t kMinHandledMessages = 10;
constexpr std::size_t kMinWaitingMessages = 5;
constexpr int kSilenceFactor = 4;
/// A destination that gets no messages for this long may have been given up.
constexpr Timestamp kMaxSenderPause = std::chrono::milliseconds(kMaxWorkWindow).count();

// Empty unless the span sends or handles a message on a broker other than Kafka.
std::string destination_of(const OtlpSpan& span) {
  if (span.kind() != OtlpSpan::SPAN_KIND_PRODUCER && span.kind() != OtlpSpan::SPAN_KIND_CONSUMER) return {};
  if (first_attribute(span.attributes(), {"messaging.system"}) == "kafka") return {};
  return first_attribute(span.attributes(), {"messaging.destination.name", "messaging.destination"});
}

}  // namespace

void UnhandledMessages::add(const OtlpTraceRequest& request, Timestamp now) {
  for (const auto& resource_spans : request.resource_spans()) {
    for (const auto& scope_spans : resource_spans.scope_spans()) {
      for (const OtlpSpan& span : scope_spans.spans()) {
        const std::string name = destination_of(span);
        if (name.empty()) continue;
        const Timestamp end = end_by_own_clock(span, now);
        const std::lock_guard lock(mutex_);
        if (span.kind() == OtlpSpan::SPAN_KIND_CONSUMER) {
          add_handled(name, service_of(resource_spans.resource()), end);
          continue;
        }
        const auto known = destinations_.find(name);
        if (known == destinations_.end() || end <= known->second.handled_at || has_failed(span)) continue;
        Destination& destination = known->second;
        if (destination.waiting++ == 0) destination.first_sent = end;
        destination.last_sent = end;
      }
    }
  }
}

void UnhandledMessages::add_handled(const std::string& name, const std::string& service, Timestamp end) {
  if (destinations_.size() >= kMaxWatchedDestinations && !destinations_.contains(name))
    destinations_.erase(
        std::ranges::min_element(destinations_, {}, [](const auto& one) { return one.second.handled_at; }));
  Destination& destination = destinations_[name];
  // An outage is no habit, and a lone message may have been handled before its sender's span came.
  if (destination.waiting > 1 && !destination.is_silent)
    destination.longest_wait = std::max(destination.longest_wait, destination.last_sent - destination.first_sent);
  destination = {service, destination.handled + 1, end, destination.longest_wait};
}

std::vector<SilentConsumer> UnhandledMessages::find(Timestamp now, Timestamp patience) {
  std::vector<SilentConsumer> found;
  const std::lock_guard lock(mutex_);
  for (auto& [name, one] : destinations_) {
    // One burst may consist of messages that are due later.
    if (one.handled < kMinHandledMessages || one.waiting < kMinWaitingMessages ||
        one.last_sent - one.first_sent < std::max(patience, kSilenceFactor * one.longest_wait) ||
        now - one.last_sent > kMaxSenderPause)
      continue;
    one.is_silent = true;
    found.push_back({one.consumer, name, one.waiting, one.first_sent});
  }
  return found;
}

}  // namespace skerry::platform::collector
