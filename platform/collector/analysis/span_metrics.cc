// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/span_metrics.h"

#include <fmt/format.h>
#include <opentelemetry/proto/collector/trace/v1/trace_service.pb.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "platform/collector/analysis/peers.h"
#include "platform/collector/traces/store/segment_format.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/internal/text.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

using OtlpStatus = opentelemetry::proto::trace::v1::Status;

constexpr std::string_view kOverflowName = "other";
/// Each bucket is 9% wider than the one before it. The limit covers a ratio of a million between durations at that
/// resolution.
constexpr int kSpanSchema = 3;
constexpr std::size_t kMaxSpanBuckets = 160;
constexpr std::string_view kCallsMetric = "traces_spanmetrics_calls_total";
constexpr std::string_view kLatencyMetric = "traces_spanmetrics_latency";
constexpr std::string_view kUnsampledErrorsMetric = "traces_spanmetrics_unsampled_errors_total";
constexpr std::string_view kEdgeCallsMetric = "traces_service_graph_request_total";
constexpr std::string_view kEdgeFailuresMetric = "traces_service_graph_request_failed_total";
constexpr std::string_view kEdgeServerMetric = "traces_service_graph_request_server_seconds";
constexpr std::string_view kEdgeClientMetric = "traces_service_graph_request_client_seconds";
// As in Tempo, requests without a caller come from the virtual node "user". The unanswered calls of a service with that
// name would have the same labels, so they are kept under this key and get the label virtual_node="server".
constexpr std::string_view kPeerOfUserService = "virtual_node/server";

std::string_view edge_type_of(const GraphCall& call) {
  const bool is_ambiguous = call.client == "user" && call.connection_type == "virtual_node" && call.client_span;
  return is_ambiguous ? kPeerOfUserService : call.connection_type;
}

// Services of one name in two namespaces stay apart: the key of a service has its namespace after this byte, which is
// never part of UTF-8.
constexpr char kNamespaceMark = '\xff';

std::string service_key_of(const OtlpResource& resource) {
  const std::string space = namespace_of(resource);
  return space.empty() ? service_of(resource) : service_of(resource) + kNamespaceMark + space;
}

std::string_view name_in_key(std::string_view key) { return key.substr(0, key.find(kNamespaceMark)); }

std::string_view namespace_in_key(std::string_view key) {
  return key.substr(std::min(name_in_key(key).size() + 1, key.size()));
}

Labels edge_labels(std::string_view client, std::string_view server, std::string_view type) {
  Labels labels;
  labels.set("client", name_in_key(client));
  labels.set("client_service_namespace", namespace_in_key(client));
  labels.set("server", name_in_key(server));
  labels.set("server_service_namespace", namespace_in_key(server));
  labels.set("connection_type", type == kPeerOfUserService ? "virtual_node" : type);
  if (type == kPeerOfUserService) labels.set("virtual_node", "server");
  return labels;
}

}  // namespace

double sampling_weight(std::string_view state) {
  constexpr std::size_t kMaxDigits = 14;
  // Any client can set a trace state. After a weight of 2^53, adding 1 would no longer change a counter.
  constexpr double kMaxWeight = 0x1p20;
  const auto member = [](std::string_view list, char separator, std::string_view prefix) {
    while (!list.empty()) {
      std::string_view item = list.substr(0, list.find(separator));
      list.remove_prefix(std::min(item.size() + 1, list.size()));
      item = trim_start(item, " ");
      if (item.starts_with(prefix)) return item.substr(prefix.size());
    }
    return std::string_view();
  };
  const std::string_view digits = member(member(state, ',', "ot="), ';', "th:");
  if (digits.empty() || digits.size() > kMaxDigits) return 1;
  std::uint64_t threshold = 0;
  if (std::from_chars(digits.begin(), digits.end(), threshold, 16).ptr != digits.end()) return 1;
  const std::uint64_t range = std::uint64_t{1} << (4 * digits.size());
  const double weight = static_cast<double>(range) / static_cast<double>(range - threshold);
  return weight <= kMaxWeight ? weight : 1;
}

std::vector<MetricMetadata> span_metrics_metadata() {
  const auto metric = [](std::string_view name, const char* type, const char* help) {
    return MetricMetadata{std::string(name), type, help, ""};
  };
  return {metric(kCallsMetric, "counter", "Sampled spans"),
          metric(kLatencyMetric, "histogram", "Duration of sampled spans in seconds"),
          metric(kUnsampledErrorsMetric, "counter", "Failed spans of traces that were not sampled"),
          metric(kEdgeCallsMetric, "counter", "Sampled calls between two services"),
          metric(kEdgeFailuresMetric, "counter", "Sampled calls between two services that failed on either side"),
          metric(kEdgeServerMetric, "histogram", "Duration of sampled calls in seconds, measured by the server"),
          metric(kEdgeClientMetric, "histogram", "Duration of sampled calls in seconds, measured by the client")};
}

// Turns one row into points.
class SpanMetrics::Writer {
 public:
  Writer(Labels labels, Row& row, Timestamp previous, Timestamp now, const SpanMetricsSettings& settings,
         std::vector<MetricPoint>& out)
      : labels_(std::move(labels)),
        is_new_(std::exchange(row.is_new, false)),
        has_ended_(!is_new_ && now - row.last_used > settings.idle_timeout.count()),
        with_native_(settings.native_histograms),
        previous_(previous),
        now_(now),
        out_(out) {}

  bool has_ended() const { return has_ended_; }

  void counter(std::string_view name, double value) {
    labels_.set(kMetricNameLabel, name);
    // Without a zero before it, rate() would miss the first value.
    if (is_new_) out_.push_back({labels_, {previous_ + 1, 0}});
    out_.push_back({labels_, {now_, has_ended() ? stale_marker() : value}});
  }

  void histogram(std::string_view name, Histogram& values) {
    counter(fmt::format("{}_sum", name), values.sum);
    counter(fmt::format("{}_count", name), values.count);
    const std::string bucket_name = fmt::format("{}_bucket", name);
    double below = 0;
    std::optional<Exemplar> slowest;
    for (std::size_t i = 0; i < values.buckets.size(); ++i) {
      Histogram::Bucket& bucket = values.buckets[i];
      below += bucket.count;
      labels_.set("le", i < kBounds.size() ? fmt::format("{}", kBounds[i]) : "+Inf");
      counter(bucket_name, below);
      const telemetry::TraceId trace_id = std::exchange(bucket.trace_id, {});
      if (trace_id.valid()) out_.back().exemplar = Exemplar{{{"trace_id", trace_id.to_hex()}}, {now_, bucket.seconds}};
      if (trace_id.valid() && with_native_) slowest = out_.back().exemplar;
    }
    labels_.set("le", "");
    if (!with_native_) return;
    const NativeHistogram current = values.native != nullptr ? *values.native : NativeHistogram{.schema = kSpanSchema};
    counter(name, values.count);
    if (is_new_) out_.end()[-2].histogram = std::make_shared<const NativeHistogram>(emptied(current));
    if (!has_ended_) out_.back().histogram = std::make_shared<const NativeHistogram>(current);
    out_.back().exemplar = std::move(slowest);
  }

 private:
  Labels labels_;
  const bool is_new_;
  const bool has_ended_;
  const bool with_native_;
  const Timestamp previous_;
  const Timestamp now_;
  std::vector<MetricPoint>& out_;
};

void SpanMetrics::Histogram::observe(const MeasuredSpan& span, bool with_native) {
  Bucket& bucket = buckets[static_cast<std::size_t>(std::ranges::lower_bound(kBounds, span.seconds) - kBounds.begin())];
  bucket = {bucket.count + span.weight, span.trace_id, span.seconds};
  sum += span.seconds * span.weight;
  count += span.weight;
  if (!with_native) return;
  if (native == nullptr) native = std::make_unique<NativeHistogram>(NativeHistogram{.schema = kSpanSchema});
  collector::observe(*native, span.seconds, span.weight);
  shrink(*native, kMaxSpanBuckets);
}

SpanMetrics::SpanMetrics(SpanMetricsSettings settings, Timestamp now)
    : settings_(std::move(settings)),
      pairs_([this](const GraphCall& call) { add_call(call); }),
      now_(now),
      last_collected_(now) {}

void SpanMetrics::add(const OtlpTraceRequest& request, Timestamp now) {
  const std::lock_guard lock(mutex_);
  now_ = now;
  for (const auto& resource_spans : request.resource_spans()) {
    const std::string service = service_key_of(resource_spans.resource());
    for (const auto& scope_spans : resource_spans.scope_spans()) {
      for (const OtlpSpan& span : scope_spans.spans()) {
        const std::optional<SpanKey> key = key_of(span);
        if (!key) continue;
        Row* row = operation_row(service, span);
        dropped_ += row == nullptr ? 1 : 0;
        if (row != nullptr) row->last_used = now;
        if (!is_sampled(resource_spans.resource(), span)) {
          if (row != nullptr) ++row->failures;
          continue;
        }
        const MeasuredSpan measured{key->trace_id, static_cast<double>(key->duration) / 1e9,
                                    sampling_weight(span.trace_state()), has_failed(span)};
        if (row != nullptr) row->server.observe(measured, settings_.native_histograms);
        pairs_.add(service, span, measured, now);
      }
    }
  }
  pairs_.expire(now);
}

// Null if the limit for all services is reached.
SpanMetrics::Row* SpanMetrics::operation_row(const std::string& service, const OtlpSpan& span) {
  const bool is_full =
      operation_count_ >= settings_.max_total_operations && !settings_.kept_services.contains(name_in_key(service));
  const auto known = is_full ? services_.find(service) : services_.try_emplace(service).first;
  if (known == services_.end()) return nullptr;
  Operations& operations = known->second.operations;
  std::string shortened;
  std::string_view name = span.name();
  if (name.size() > kMaxSpanNameLabelBytes) name = shortened = telemetry::bounded_text(name, kMaxSpanNameLabelBytes);
  const int kind = OtlpSpan::SpanKind_IsValid(span.kind()) ? span.kind() : 0;
  const int status = OtlpStatus::StatusCode_IsValid(span.status().code()) ? span.status().code() : 0;
  auto found = operations.find(std::tuple(name, kind, status));
  if (found == operations.end() && (is_full || operations.size() >= settings_.max_operations)) {
    name = kOverflowName;
    found = operations.find(std::tuple(name, kind, status));
  }
  if (found != operations.end()) return &found->second;
  if (is_full) return nullptr;
  ++operation_count_;
  return &operations[{std::string(name), kind, status}];
}

SpanMetrics::Row* SpanMetrics::edge_row(const GraphCall& call) {
  const auto is_kept = [this](std::string_view name) {
    return name == "user" || settings_.kept_services.contains(name_in_key(name));
  };
  const bool is_full = edge_count_ >= settings_.max_edges && !(is_kept(call.client) && is_kept(call.server));
  auto known = services_.find(call.client);
  if (known == services_.end() && is_full) return nullptr;
  if (known == services_.end()) known = services_.try_emplace(std::string(call.client)).first;
  Edges& edges = known->second.edges;
  std::string_view server = call.server;
  const std::string_view type = edge_type_of(call);
  auto found = edges.find(std::tuple(server, type));
  // The names of peers come from requests, such as the hosts of webhooks.
  if (found == edges.end() && call.server_span == nullptr && edges.size() >= settings_.max_peers) {
    server = kOverflowName;
    found = edges.find(std::tuple(server, type));
  }
  if (found != edges.end()) return &found->second;
  if (is_full) return nullptr;
  ++edge_count_;
  return &edges[{std::string(server), std::string(type)}];
}

void SpanMetrics::add_call(const GraphCall& call) {
  Row* row = edge_row(call);
  if (row == nullptr) {
    ++dropped_;
    return;
  }
  // Grafana shows the server's durations, so a side without spans borrows the other side's.
  const MeasuredSpan& client = call.client_span != nullptr ? *call.client_span : *call.server_span;
  const MeasuredSpan& server = call.server_span != nullptr ? *call.server_span : client;
  row->last_used = now_;
  row->client.observe(client, settings_.native_histograms);
  row->server.observe(server, settings_.native_histograms);
  if (client.failed || server.failed) row->failures += server.weight;
}

std::map<std::string, std::vector<MetricPoint>> SpanMetrics::collect(Timestamp now) {
  std::map<std::string, std::vector<MetricPoint>> points;
  const std::lock_guard lock(mutex_);
  // After a jump back, the store starts afresh. After a small step, it would reject the samples, and new series would
  // lose their zero.
  if (std::chrono::milliseconds(last_collected_ - now) >= skerry::internal::kMinClockJump) last_collected_ = now;
  if (now <= last_collected_ + 1) return points;
  now_ = now;
  pairs_.expire(now);
  const Timestamp previous = std::exchange(last_collected_, now);
  for (auto& [name, service] : services_) {
    std::vector<MetricPoint>& out = points[std::string(name_in_key(name))];
    for (auto it = service.operations.begin(); it != service.operations.end();) {
      const auto& [span_name, kind, status] = it->first;
      Writer writer({{"service", std::string(name_in_key(name))},
                     {"service_namespace", std::string(namespace_in_key(name))},
                     {"span_name", span_name},
                     {"span_kind", OtlpSpan::SpanKind_Name(kind)},
                     {"status_code", OtlpStatus::StatusCode_Name(status)}},
                    it->second, previous, now, settings_, out);
      writer.counter(kCallsMetric, it->second.server.count);
      writer.histogram(kLatencyMetric, it->second.server);
      if (status == OtlpStatus::STATUS_CODE_ERROR) writer.counter(kUnsampledErrorsMetric, it->second.failures);
      operation_count_ -= writer.has_ended() ? 1 : 0;
      it = writer.has_ended() ? service.operations.erase(it) : std::next(it);
    }
    for (auto it = service.edges.begin(); it != service.edges.end();) {
      const auto& [server, type] = it->first;
      Writer writer(edge_labels(name, server, type), it->second, previous, now, settings_, out);
      writer.counter(kEdgeCallsMetric, it->second.server.count);
      writer.counter(kEdgeFailuresMetric, it->second.failures);
      writer.histogram(kEdgeServerMetric, it->second.server);
      writer.histogram(kEdgeClientMetric, it->second.client);
      edge_count_ -= writer.has_ended() ? 1 : 0;
      it = writer.has_ended() ? service.edges.erase(it) : std::next(it);
    }
  }
  std::erase_if(services_, [](const auto& one) { return one.second.operations.empty() && one.second.edges.empty(); });
  return points;
}

SpanMetricsStatistics SpanMetrics::statistics() const {
  const std::lock_guard lock(mutex_);
  return {dropped_, pairs_.unpaired()};
}

}  // namespace skerry::platform::collector
