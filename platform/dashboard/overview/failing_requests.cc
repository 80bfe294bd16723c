// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/failing_requests.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "platform/dashboard/overview/metric_query.h"
#include "skerry/base/clock.h"

namespace skerry::platform::dashboard {
namespace {

struct JaegerTag {
  std::string key;
  boost::json::value value;
};
BOOST_DESCRIBE_STRUCT(JaegerTag, (), (key, value))

struct JaegerReference {
  std::string spanID;
};
BOOST_DESCRIBE_STRUCT(JaegerReference, (), (spanID))

struct JaegerSpan {
  std::string spanID;
  std::string operationName;
  std::string processID;
  std::vector<JaegerReference> references;
  std::vector<JaegerTag> tags;
  std::int64_t startTime = 0;

  std::string parent() const { return references.empty() ? std::string() : references.front().spanID; }
  std::string tag(std::string_view key) const {
    const auto found = std::ranges::find(tags, key, &JaegerTag::key);
    if (found == tags.end()) return {};
    return found->value.is_string() ? std::string(found->value.get_string().c_str()) : json_text(found->value);
  }
  bool failed() const { return tag("error") == "true"; }
};
BOOST_DESCRIBE_STRUCT(JaegerSpan, (), (spanID, operationName, processID, references, tags, startTime))

struct JaegerProcess {
  std::string serviceName;
};
BOOST_DESCRIBE_STRUCT(JaegerProcess, (), (serviceName))

struct JaegerTrace {
  std::string traceID;
  std::vector<JaegerSpan> spans;
  std::map<std::string, JaegerProcess> processes;
};
BOOST_DESCRIBE_STRUCT(JaegerTrace, (), (traceID, spans, processes))

struct JaegerTraces {
  std::vector<JaegerTrace> data;
};
BOOST_DESCRIBE_STRUCT(JaegerTraces, (), (data))

// Span IDs come from services, so the walks are bounded in case they form a loop.
std::size_t depth_in(const JaegerTrace& trace, const JaegerSpan& span) {
  std::map<std::string, std::string> parents;
  for (const JaegerSpan& other : trace.spans) parents[other.spanID] = other.parent();
  std::size_t depth = 0;
  for (auto up = parents.find(span.parent()); up != parents.end() && depth < parents.size(); ++depth) {
    up = parents.find(up->second);
  }
  return depth;
}

std::string percent_text(double share) { return fmt::format("{} %", std::max(1L, std::lround(100 * share))); }

Problem problem_of(const FailingOperation& failing) {
  Problem problem{.id = fmt::format("requests/{}/{}", failing.service, failing.operation),
                  .severity = Severity::kError,
                  .since = failing.since,
                  .service = failing.origin ? failing.origin->service : failing.service};
  problem.title =
      fmt::format("{}{} fails for {} of requests", failing.operation,
                  failing.service == "gateway" ? "" : " of " + failing.service, percent_text(failing.share));
  if (const std::optional<FailureOrigin>& origin = failing.origin) {
    problem.cause = fmt::format("{} {} {}: {}", origin->operation, origin->is_call ? "called by" : "in",
                                origin->service, origin->message);
    problem.link = fmt::format("#/trace/{}?span={}", http::percent_encode(origin->trace_id),
                               http::percent_encode(origin->span_id));
    problem.link_text = "Show a trace";
  } else {
    problem.cause = fmt::format("{:.0f} failures in the last minute", std::ceil(failing.rate * kFailureWindow.count()));
    problem.link = fmt::format("#/traces?service={}&errors=1", http::percent_encode(failing.service));
    problem.link_text = "Show traces";
  }
  return problem;
}

Task<std::vector<FailingOperation>> read_failing_operations(QueryProxy* query) {
  const auto rate = [](std::string_view status) {
    return fmt::format(
        R"(sum by (service, span_name) (rate(traces_spanmetrics_calls_total{{span_kind="SPAN_KIND_SERVER"{}}}[{}s])))",
        status, kFailureWindow.count());
  };
  const std::string failures = rate(R"(, status_code="STATUS_CODE_ERROR")");
  const std::vector<MetricSeries> shares =
      co_await query_now(query, fmt::format("{} / {} >= {}", failures, rate(""), kMinFailingShare));
  std::vector<FailingOperation> operations;
  if (shares.empty()) co_return operations;
  const std::vector<MetricSeries> rates = co_await query_now(query, failures + " > 0");
  SeriesOnsets onsets = co_await query_onsets(query, failures + " > 0");
  for (const MetricSeries& share : shares) {
    const auto found = std::ranges::find(rates, share.labels, &MetricSeries::labels);
    operations.push_back({share.label("service"), share.label("span_name"), share.last(),
                          found == rates.end() ? 0 : found->last(), onsets[share.labels]});
  }
  std::ranges::sort(operations, std::ranges::greater(), &FailingOperation::rate);
  co_return operations;
}

// Tracing may be off, sampled or sent elsewhere. Unlike rate(), a difference also sees a counter's first value.
Task<std::map<std::string, double>> read_counted_failures(QueryProxy* query) {
  const auto count = [](std::string_view http_matcher, std::string_view grpc_matcher) {
    const auto growth = [](const std::string& counter) {
      return fmt::format("{0} - last_over_time({0}[10m] offset {1}s) >= 0 or {0} + 0", counter, kFailureWindow.count());
    };
    return fmt::format(
        "sum by (service) ({} or {})",
        growth(fmt::format(R"(http_server_request_duration_seconds_count{{http_route!~"/metrics|/health|/ready"{}}})",
                           http_matcher)),
        growth(fmt::format(R"(grpc_server_handled_total{{grpc_service!~"grpc[.].+"{}}})", grpc_matcher)));
  };
  const std::string failures =
      count(R"(, http_response_status_code=~"5..")",
            R"(, grpc_code=~"Unknown|DeadlineExceeded|Unimplemented|Internal|Unavailable|DataLoss")");
  const std::vector<MetricSeries> found =
      co_await query_now(query, fmt::format("{} / {} >= {}", failures, count("", ""), kMinFailingShare));
  std::map<std::string, double> shares;
  for (const MetricSeries& series : found) shares[series.label("service")] = series.last();
  shares.erase("");
  co_return shares;
}

}  // namespace

std::optional<FailureOrigin> origin_in(std::string_view traces, const FailingOperation& failing) {
  Result<JaegerTraces> parsed = parse_json<JaegerTraces>(traces, {.bytes_max = kMaxQueryResponseBytes});
  if (!parsed || parsed->data.empty()) return std::nullopt;
  JaegerTrace& trace = parsed->data.front();
  std::ranges::sort(trace.spans, {}, &JaegerSpan::startTime);
  const JaegerSpan* request = nullptr;
  // Of several attempts, the last one decided the outcome.
  std::map<std::string, const JaegerSpan*> failed_children;
  for (const JaegerSpan& span : trace.spans) {
    if (!span.failed()) continue;
    failed_children[span.parent()] = &span;
    const bool is_request = span.operationName == failing.operation && span.tag("span.kind") == "server" &&
                            trace.processes[span.processID].serviceName == failing.service;
    if (is_request && request == nullptr) request = &span;
  }
  if (request == nullptr) return std::nullopt;
  const JaegerSpan* origin = request;
  std::string message = request->tag("otel.status_description");
  while (const auto child = failed_children.extract(origin->spanID)) {
    origin = child.mapped();
    if (std::string own = origin->tag("otel.status_description"); !own.empty()) message = std::move(own);
  }
  const bool is_call = origin->tag("span.kind") == "client";
  const std::string peer = is_call ? origin->tag("server.address") : std::string();
  const std::string operation = peer.empty() ? origin->operationName : origin->operationName + " at " + peer;
  if (message.empty()) message = "failed without a message";
  return FailureOrigin{trace.traceID, origin->spanID, trace.processes[origin->processID].serviceName,
                       operation,     message,        depth_in(trace, *request),
                       is_call};
}

std::vector<Problem> problems_of(const std::vector<FailingOperation>& operations) {
  std::vector<Problem> problems;
  for (const FailingOperation& failing : operations) {
    const auto is_above = [&](const FailingOperation& other) {
      return failing.origin && other.origin && other.origin->service == failing.origin->service &&
             other.origin->operation == failing.origin->operation &&
             other.origin->request_depth < failing.origin->request_depth;
    };
    if (std::ranges::none_of(operations, is_above)) problems.push_back(problem_of(failing));
  }
  return problems;
}

std::vector<Problem> further_problems_of(const std::vector<FailingOperation>& operations, const ServiceMap& map,
                                         const std::map<std::string, double>& counted) {
  std::set<std::string> reported;
  for (const FailingOperation& failing : operations) reported.insert(failing.service);
  std::vector<Problem> problems;
  for (const auto& [service, share] : counted) {
    if (!reported.insert(service).second) continue;
    problems.push_back({.id = "requests/" + service,
                        .severity = Severity::kError,
                        .title = fmt::format("{} fails {} of its requests", service, percent_text(share)),
                        .cause = "its metrics count server errors in the last minute",
                        .link = "#/logs?service=" + http::percent_encode(service),
                        .link_text = "Show its log",
                        .service = service});
  }
  std::map<std::string, const MapNode*> nodes;
  for (const MapNode& node : map.nodes) nodes[node.id] = &node;
  for (const MapEdge& edge : map.edges) {
    const MapNode& from = *nodes.at(edge.from);
    const MapNode& to = *nodes.at(edge.to);
    const bool is_explained = reported.contains(to.name) || (!edge.events && reported.contains(from.name));
    const double share = edge.error_rate / edge.rate;
    if (from.kind != NodeKind::kService || to.kind != NodeKind::kService || is_explained || share < kMinFailingShare)
      continue;
    const std::string_view what = edge.events ? "events" : "calls";
    problems.push_back(
        {.id = fmt::format("{}/{}/{}", what, from.name, to.name),
         // Events are delivered again.
         .severity = edge.events ? Severity::kWarning : Severity::kError,
         .title = fmt::format("{} fails {} of the {} from {}", to.name, percent_text(share), what, from.name),
         .cause = fmt::format("the spans of the last minute show failed {}", edge.events ? "deliveries" : "calls"),
         .link = fmt::format("#/traces?service={}&errors=1", http::percent_encode(edge.events ? to.name : from.name)),
         .link_text = "Show traces",
         .service = to.name});
  }
  return problems;
}

Task<std::vector<Problem>> find_failing_requests(QueryProxy* query) {
  std::vector<FailingOperation> operations = co_await read_failing_operations(query);
  const auto start = std::chrono::floor<std::chrono::microseconds>(system_now() - 2 * kFailureWindow);
  for (std::size_t index = 0; index < std::min(operations.size(), kMaxTracedOperations); ++index) {
    FailingOperation& failing = operations[index];
    const std::string target =
        fmt::format("/api/traces?service={}&operation={}&tags={}&start={}&limit=1",
                    http::percent_encode(failing.service), http::percent_encode(failing.operation),
                    http::percent_encode(R"({"error":"true"})"), start.time_since_epoch().count());
    const Result<std::string> traces = co_await query->get_text(target).result();
    if (traces) failing.origin = origin_in(*traces, failing);
  }
  const MetricRange window = MetricRange::last(kFailureWindow, std::chrono::seconds(1));
  const ServiceMap map = co_await read_service_map(query, {window.from, window.to});
  const std::map<std::string, double> counted = co_await read_counted_failures(query);
  std::vector<Problem> problems = problems_of(operations);
  for (Problem& problem : further_problems_of(operations, map, counted)) problems.push_back(std::move(problem));
  co_return problems;
}

}  // namespace skerry::platform::dashboard
