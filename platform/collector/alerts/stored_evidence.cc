// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/stored_evidence.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "platform/collector/analysis/anomalies.h"
#include "platform/collector/logs/log_store.h"
#include "platform/collector/metrics/promql/engine.h"
#include "platform/collector/traces/store/trace_store.h"
#include "platform/watch/secret_hiding.h"
#include "skerry/async/blocking.h"
#include "skerry/async/timeout.h"
#include "skerry/config/history.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::int64_t kNanosecondsPerMillisecond = 1'000'000;
/// Without a latency objective, the slow traces are the slowest of this many.
constexpr std::size_t kLatestTracesCompared = 100;
constexpr std::size_t kLatestLinesCompared = 200;
/// The registry may be what is down.
constexpr std::chrono::seconds kHistoryTimeout{2};

std::uint64_t span_nanoseconds(const OtlpSpan& span) {
  return span.end_time_unix_nano() - std::min(span.start_time_unix_nano(), span.end_time_unix_nano());
}

// Describes each trace by the longest of the service's spans, or of its failed spans.
std::vector<ContextTrace> search_traces(const TraceStore& store, const TraceQuery& query, bool failed) {
  std::vector<ContextTrace> found;
  for (const StoredTrace& trace : store.search(query)) {
    const OtlpSpan* longest = nullptr;
    for (const auto& [origin, span] : trace.spans) {
      const bool has_failed = span.status().code() == opentelemetry::proto::trace::v1::Status::STATUS_CODE_ERROR;
      if (origin->service != query.service || (failed && !has_failed)) continue;
      if (longest == nullptr || span_nanoseconds(span) > span_nanoseconds(*longest)) longest = &span;
    }
    if (longest == nullptr) continue;
    found.push_back(
        {.trace_id = trace.id.to_hex(),
         .time = rfc3339(static_cast<Timestamp>(longest->start_time_unix_nano() / kNanosecondsPerMillisecond)),
         .service = query.service,
         .operation = shortened(without_secrets(longest->name()), kMaxContextTextBytes),
         .reason = failed ? "failed" : "slow",
         .duration_seconds = static_cast<double>(span_nanoseconds(*longest)) / 1e9});
  }
  return found;
}

// Equal for lines that differ only in their numbers, or in fields other than the error.
std::string shape_of_line(const LogLine& line) {
  std::string shape = line.source->service + " " + line.message;
  for (const LogField& field : line.fields) {
    if (field.key == "error") shape += field.value;
  }
  std::erase_if(shape, [](char character) { return character >= '0' && character <= '9'; });
  return shape;
}

ContextLog context_log(const LogLine& line) {
  std::string message = line.message;
  for (const LogField& field : line.fields) message += fmt::format(" {}={}", field.key, field.value);
  return {.time = rfc3339(line.time / kNanosecondsPerMillisecond),
          .service = line.source->service,
          .level = std::string(severity_name(line.severity)),
          .message = shortened(without_secrets(std::move(message)), kMaxContextTextBytes),
          .trace_id = line.trace_id.valid() ? line.trace_id.to_hex() : ""};
}

}  // namespace

Task<AlertContext> StoredEvidence::context(ContextQuery query) const {
  const MonitoredService service = service_named(query.service);
  const std::string reporter = service.release_of.empty() ? service.name : service.release_of;
  AlertContext found = co_await blocking([&] {
    AlertContext stored{.traces = find_traces(service, query), .anomalies = find_anomalies(query)};
    stored.logs = find_logs(reporter, query, stored.traces);
    return stored;
  });
  Result<std::vector<ContextEvent>> changes =
      co_await with_timeout(kHistoryTimeout, find_config_changes(reporter, query.range)).result();
  if (changes) found.config_changes = *std::move(changes);
  co_return found;
}

Task<CallGraph> StoredEvidence::calls() const {
  return blocking([this] { return read_calls(); });
}

CallGraph StoredEvidence::read_calls() const {
  // Nobody waits for the consumer of a message, and replies to messages would close cycles. So would the virtual
  // node "user", which stands for unknown clients, if a service has that name.
  static const promql::Expression kCalls =
      promql::Expression::parse(
          "sum by (client, server) (last_over_time(traces_service_graph_request_total"
          "{connection_type=\"\"}[6h]))")
          .value();
  CallGraph graph;
  const Result<promql::QueryResult> edges = promql::instant_query(sources_.series, kCalls, current_timestamp());
  if (!edges) return graph;
  for (const promql::Series& edge : edges->series) {
    graph[std::string(edge.labels.get("client"))].emplace(edge.labels.get("server"));
  }
  const LiveServices::Snapshot services = sources_.services.get();
  for (const MonitoredService& service : *services) {
    if (!service.release_of.empty()) graph[service.name].merge(std::set(graph[service.release_of]));
  }
  return graph;
}

MonitoredService StoredEvidence::service_named(const std::string& name) const {
  const LiveServices::Snapshot services = sources_.services.get();
  const auto found = std::ranges::find(*services, name, &MonitoredService::name);
  return found == services->end() ? MonitoredService{.name = name} : *found;
}

std::vector<ContextTrace> StoredEvidence::find_traces(const MonitoredService& service,
                                                      const ContextQuery& query) const {
  if (service.name.empty()) return {};
  const TraceQuery base{
      .service = service.release_of.empty() ? service.name : service.release_of,
      .start_from = static_cast<std::uint64_t>(std::max<Timestamp>(0, query.range.from)) * kNanosecondsPerMillisecond,
      .start_to = static_cast<std::uint64_t>(query.range.to) * kNanosecondsPerMillisecond,
      .limit = kMaxContextEntries};
  const auto failed_in = [&](const std::string& name) {
    TraceQuery failed = base;
    failed.service = name;
    failed.tags = {{"error", "true"}};
    return search_traces(sources_.traces, failed, true);
  };
  std::vector<ContextTrace> found;
  const auto add = [&](std::vector<ContextTrace> traces) {
    for (ContextTrace& trace : traces) {
      const bool is_new = std::ranges::find(found, trace.trace_id, &ContextTrace::trace_id) == found.end();
      if (is_new && found.size() < kMaxContextEntries) found.push_back(std::move(trace));
    }
  };
  if (query.about_outage) {
    // A service that is down has no spans, but its callers have.
    for (const auto& [caller, callees] : read_calls()) {
      if (callees.contains(base.service)) add(failed_in(caller));
    }
    add(failed_in("gateway"));
    return found;
  }
  if (!query.about_latency) add(failed_in(base.service));
  if (query.about_latency || service.slo.latency) {
    TraceQuery slow = base;
    slow.min_duration = service.slo.latency.value_or(std::chrono::milliseconds(0)).count() * kNanosecondsPerMillisecond;
    if (!service.slo.latency) slow.limit = kLatestTracesCompared;
    std::vector<ContextTrace> traces = search_traces(sources_.traces, slow, false);
    std::ranges::sort(traces, std::ranges::greater(), &ContextTrace::duration_seconds);
    add(std::move(traces));
  }
  if (query.about_latency) add(failed_in(base.service));
  return found;
}

// The service's errors and warnings, then the lines of the traces from any service, then the service's last words.
std::vector<ContextLog> StoredEvidence::find_logs(const std::string& service, const ContextQuery& query,
                                                  const std::vector<ContextTrace>& traces) const {
  if (sources_.logs == nullptr) return {};
  const LogQuery period{.from = query.range.from * kNanosecondsPerMillisecond,
                        .to = (query.range.to + 1) * kNanosecondsPerMillisecond};
  std::map<std::pair<std::int64_t, std::uint64_t>, ContextLog> lines;
  // One frequent line must not take the place of all others.
  std::set<std::string> shapes;
  const auto add = [&](const LogQuery& search) {
    if (lines.size() == kMaxContextEntries) return;
    for (const LogLine& line : sources_.logs->search(search, {.limit = kLatestLinesCompared}).lines) {
      if (lines.size() < kMaxContextEntries && shapes.insert(shape_of_line(line)).second)
        lines.emplace(std::pair(line.time, line.sequence), context_log(line));
    }
  };
  LogQuery own = period;
  if (!service.empty()) own.services = {service};
  // `skerry dev` stores the output of a release under the name of the release.
  if (query.service != service) own.services.push_back(query.service);
  own.min_severity = Severity::kError;
  add(own);
  own.min_severity = Severity::kWarning;
  if (!service.empty()) add(own);
  for (const ContextTrace& trace : traces) {
    LogQuery traced = period;
    traced.trace_id = parse_trace_id(trace.trace_id).value();
    add(traced);
  }
  own.min_severity = Severity::kUnknown;
  if (!service.empty() && (lines.empty() || query.about_outage)) add(own);
  std::vector<ContextLog> found;
  for (auto& entry : lines) found.push_back(std::move(entry.second));
  return found;
}

std::vector<ContextEvent> StoredEvidence::find_anomalies(const ContextQuery& query) const {
  const AnomalySettings& settings = sources_.settings.analysis.anomalies;
  // The window ends where the alert begins.
  const Result<AnomalyReport> report = rank_anomalies(sources_.series, sources_.logs,
                                                      {.time = query.onset,
                                                       .now = query.onset,
                                                       .settings = settings,
                                                       .service = query.service,
                                                       .limit = kMaxContextEntries});
  std::vector<ContextEvent> found;
  if (!report) return found;
  for (const Anomaly& anomaly : report->anomalies) {
    found.push_back({rfc3339(query.onset), anomaly.kind, shortened(describe(anomaly), kMaxContextTextBytes)});
  }
  return found;
}

// Newest first, and those of the service's own document before the others.
Task<std::vector<ContextEvent>> StoredEvidence::find_config_changes(std::string service, TimeRange range) const {
  std::vector<ContextEvent> found;
  if (sources_.registry == nullptr) co_return found;
  using Time = std::chrono::sys_time<std::chrono::milliseconds>;
  const std::vector<config::Change> changes = co_await config::changes_between(
      sources_.registry, Time(std::chrono::milliseconds(range.from)), Time(std::chrono::milliseconds(range.to)));
  for (const bool own : {true, false}) {
    for (auto change = changes.rbegin(); change != changes.rend() && found.size() < kMaxContextEntries; ++change) {
      if ((change->data_id == service) != own) continue;
      std::string text = fmt::format("{} of version {}", config::action_name(change->action), change->version);
      if (!change->author.empty()) text += " by " + change->author;
      if (!change->comment.empty()) text += ": " + change->comment;
      found.push_back({rfc3339(change->time_ms),
                       fmt::format("{}/{}/{}", change->namespace_, change->group, change->data_id),
                       shortened(text, kMaxContextTextBytes)});
    }
  }
  co_return found;
}

Task<std::unique_ptr<Alerting>> open_alerting(std::string directory, EvidenceSources sources,
                                              std::function<bool()> is_sender) {
  const auto evidence = std::make_shared<const StoredEvidence>(sources);
  return Alerting::open({.settings = sources.settings.alerts,
                         .services = sources.services,
                         .directory = std::move(directory),
                         .storage = &sources.series,
                         .context = [evidence](ContextQuery query) { return evidence->context(std::move(query)); },
                         .calls = [evidence] { return evidence->calls(); },
                         .logs = sources.logs,
                         .is_sender = std::move(is_sender)});
}

}  // namespace skerry::platform::collector::alerts
