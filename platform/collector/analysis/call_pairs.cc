// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/call_pairs.h"

#include <utility>

#include "platform/collector/analysis/peers.h"
#include "platform/collector/traces/requests/request_summary.h"

namespace skerry::platform::collector {
namespace {

std::uint64_t pair_key(std::string_view trace_id, std::string_view span_id) {
  const std::hash<std::string_view> hash;
  return hash(trace_id) * 0x9E3779B97F4A7C15U ^ hash(span_id);
}

}  // namespace

void CallPairs::add(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured, Timestamp now) {
  if (span.kind() == OtlpSpan::SPAN_KIND_CLIENT || span.kind() == OtlpSpan::SPAN_KIND_PRODUCER) {
    MeasuredSpan call = measured;
    call.failed = measured.failed && !was_refused_or_cancelled(span);
    add_client(service, span, call, now);
  } else if (span.kind() == OtlpSpan::SPAN_KIND_SERVER || span.kind() == OtlpSpan::SPAN_KIND_CONSUMER) {
    add_server(service, span, measured, now);
  }
  if (deadlines_.size() > kMaxWaitingSpans) drop_oldest(false);
}

void CallPairs::add_client(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured,
                           Timestamp now) {
  const SpanPeer peer = peer_of(span);
  // The library's wait for a connection or a lock is no call, and has a span only when it is long.
  if (!peer.database_system.empty() && span.name().starts_with("wait for ")) return;
  if (!peer.database_system.empty()) return on_call_({service, peer.name, "database", &measured});
  const std::uint64_t key = pair_key(span.trace_id(), span.span_id());
  Waiting& waiting = waiting_[key];
  waiting.client = {service, measured};
  waiting.is_message = span.kind() == OtlpSpan::SPAN_KIND_PRODUCER;
  if (!waiting.is_message) waiting.peer = peer.distinct_name();
  pair_up(key, waiting, now);
}

void CallPairs::add_server(const std::string& service, const OtlpSpan& span, const MeasuredSpan& measured,
                           Timestamp now) {
  const bool is_consumer = span.kind() == OtlpSpan::SPAN_KIND_CONSUMER;
  const bool is_root = !telemetry::SpanId::from_bytes(span.parent_span_id());
  const bool is_probe = !is_consumer && is_probe_span(span);
  if (is_root && is_probe) return;
  if (is_root && !is_consumer) return on_call_({"user", service, "virtual_node", nullptr, &measured});
  // A consumer that starts a new trace links to its producer.
  const bool by_link = is_root && span.links_size() > 0;
  const std::uint64_t key = by_link ? pair_key(span.links(0).trace_id(), span.links(0).span_id())
                                    : pair_key(span.trace_id(), span.parent_span_id());
  Waiting& waiting = waiting_[key];
  waiting.servers.push_back({service, measured});
  waiting.is_probe = is_probe;
  pair_up(key, waiting, now);
}

void CallPairs::pair_up(std::uint64_t key, Waiting& waiting, Timestamp now) {
  if (!waiting.client || waiting.servers.empty()) {
    deadlines_.push_back({key, now + kMaxPairDelay.count()});
    return;
  }
  if (waiting.is_probe) waiting.servers.clear();
  for (const Side& server : waiting.servers) {
    on_call_({waiting.client->service, server.service, waiting.is_message ? "messaging_system" : "",
              &waiting.client->span, &server.span});
  }
  waiting.servers.clear();
  waiting.is_paired = true;
  // A message may have more consumers.
  if (!waiting.is_message) waiting_.erase(key);
}

void CallPairs::expire(Timestamp now) {
  // A deadline from before the clock was set back would hold up all that follow it.
  const auto is_due = [now](Timestamp time) { return time <= now || time > now + 2 * kMaxPairDelay.count(); };
  while (!deadlines_.empty() && is_due(deadlines_.front().time)) drop_oldest(true);
}

void CallPairs::drop_oldest(bool timed_out) {
  const auto entry = waiting_.extract(deadlines_.front().key);
  deadlines_.pop_front();
  if (!entry) return;
  const Waiting& waiting = entry.mapped();
  unpaired_ += waiting.servers.size();
  if (!waiting.client || waiting.is_paired) return;
  // A span that is dropped early may still have a partner, so it must not create a virtual node.
  if (timed_out && !waiting.peer.empty()) {
    on_call_({waiting.client->service, waiting.peer, "virtual_node", &waiting.client->span});
  } else {
    ++unpaired_;
  }
}

}  // namespace skerry::platform::collector
