// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/log_summaries/summary_api.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>

#include "platform/collector/analysis/log_patterns.h"
#include "platform/collector/log_summaries/logged_exception.h"
#include "platform/collector/logs/log_api.h"
#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/logs/log_time.h"
#include "platform/collector/logs/loki/logql.h"
#include "platform/collector/logs/loki/loki_json.h"
#include "skerry/base/clock.h"
#include "skerry/base/json_writer.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

constexpr std::int64_t kDefaultSummaryRange = 3600 * kLogTicksPerSecond;
/// Shorter than the dashboard waits, so that it gets the part that has been counted.
constexpr std::chrono::seconds kSummaryTimeout{10};
constexpr std::int64_t kMaxVolumeSteps = 120;
constexpr std::size_t kMaxExceptionServices = 20;
constexpr std::size_t kMaxExceptionSampleBytes = 8 * 1024;
constexpr std::size_t kMaxExceptionLines = 200;

/// The filters of a log search, on top of those of a LogQL query. The result refers to `pipeline`.
Result<LogQuery> summary_query(LogParameters& parameters, LogPipeline& pipeline) {
  parameters.allow_only({"service", "instance", "level", "text", "field", "query", "from", "to", "since"});
  const std::int64_t to = parameters.time("to", log_clock_now());
  const std::int64_t length = parameters.duration("since", kDefaultSummaryRange);
  const std::int64_t from = parameters.time("from", std::max<std::int64_t>(to - length, 0));
  if (to <= from) parameters.refuse("to", "a time after 'from'");
  LogQuery query{.from = from, .to = to, .services = parameters.all("service")};
  if (const std::string text = parameters.text("query"); !text.empty()) {
    Result<Logql> parsed = parse_logql(text);
    if (!parsed) return fail(std::move(parsed));
    if (parsed->expression) parameters.refuse("query", "a log query");
    if (!query.services.empty()) parameters.refuse("service", "no value together with 'query'");
    pipeline = std::move(parsed->pipeline);
    query = pipeline.selection(from, to);
  }
  add_log_filters(parameters, query);
  if (Result<> valid = parameters.check(); !valid) return fail(std::move(valid));
  return query;
}

std::int64_t volume_step_seconds(const LogQuery& query) {
  constexpr std::array<std::int64_t, 11> kRound{1, 2, 5, 10, 15, 30, 60, 120, 300, 900, 1800};
  const std::int64_t needed = (query.to - query.from - 1) / kLogTicksPerSecond / kMaxVolumeSteps + 1;
  const auto round = std::ranges::lower_bound(kRound, needed);
  return round != kRound.end() ? *round : (needed + 3599) / 3600 * 3600;
}

Result<std::string> volume_json(const LogStore& store, const LogQuery& query, const std::string&) {
  const std::int64_t step = volume_step_seconds(query);
  const auto step_of = [step](std::int64_t time) { return time / kLogTicksPerSecond / step; };
  const std::int64_t first = step_of(query.from);
  const auto steps = static_cast<std::size_t>(step_of(query.to - 1) - first + 1);
  std::map<Severity, std::vector<std::uint64_t>> counts;
  const LogScanCost cost = store.scan(query, [&](const LogLine& line) {
    ++counts.try_emplace(line.severity, steps).first->second[static_cast<std::size_t>(step_of(line.time) - first)];
    return true;
  });
  JsonWriter json;
  json.begin_object().key("from").value(format_log_time(query.from)).key("to").value(format_log_time(query.to));
  json.key("start").value(first * step).key("step_seconds").value(step).key("levels").begin_array();
  for (const auto& [severity, values] : counts) {
    json.begin_object().key("level").value(severity_name(severity)).key("counts").begin_array();
    for (const std::uint64_t count : values) json.value(count);
    json.end_array().end_object();
  }
  json.end_array().key("incomplete").value(cost.timed_out).end_object();
  return std::move(json).text();
}

struct ExceptionGroup {
  std::string id;
  std::string type;
  std::string frame;
  std::int64_t first_seen = 0;
  std::int64_t last_seen = 0;
  std::uint64_t count = 0;
  std::set<std::string> services = {};
  /// The pattern that all messages share, and whether they differ at all.
  std::optional<std::size_t> pattern = {};
  bool varies = false;
  /// Of the latest line.
  std::string message = {};
  std::string sample = {};
  telemetry::TraceId trace_id = {};

  void add(const LogLine& line, const LoggedException& found, std::optional<std::size_t> own_pattern) {
    if (count > 0 && found.message != message) varies = true;
    pattern = count == 0 || pattern == own_pattern ? own_pattern : std::nullopt;
    ++count;
    first_seen = std::min(first_seen, line.time);
    if (services.size() < kMaxExceptionServices) services.insert(line.source->service);
    if (line.time < last_seen) return;
    last_seen = line.time;
    message = found.message;
    sample = telemetry::bounded_text(found.text, kMaxExceptionSampleBytes);
    trace_id = line.trace_id;
  }

  void write(JsonWriter& json, const LogPatterns& patterns) const {
    json.begin_object().key("id").value(id).key("type").value(type);
    json.key("message").value(varies && pattern ? patterns.text(*pattern) : message).key("frame").value(frame);
    json.key("count").value(count).key("first_seen").value(format_log_time(first_seen));
    json.key("last_seen").value(format_log_time(last_seen)).key("services").begin_array();
    for (const std::string& service : services) json.value(service);
    json.end_array().key("sample").value(sample);
    if (trace_id.valid()) json.key("trace_id").value(trace_id.to_hex());
    json.end_object();
  }
};

Result<std::string> exceptions_json(const LogStore& store, const LogQuery& query, const std::string&) {
  std::vector<ExceptionGroup> groups;
  LogPatterns patterns;
  std::uint64_t omitted = 0;
  const LogScanCost cost = store.scan(query, [&](const LogLine& line) {
    const std::optional<LoggedException> found = exception_in(line);
    if (!found) return true;
    const std::string id = found->id();
    const auto index = static_cast<std::size_t>(std::ranges::find(groups, id, &ExceptionGroup::id) - groups.begin());
    if (index == kMaxExceptionGroups) {
      ++omitted;
      return true;
    }
    if (index == groups.size()) {
      groups.push_back({id, found->type, found->frames.empty() ? "" : found->frames.front(), line.time});
    }
    groups[index].add(line, *found, patterns.add(static_cast<int>(index), found->message));
    return true;
  });
  std::ranges::sort(groups, std::greater(), [](const ExceptionGroup& one) { return std::tie(one.count, one.id); });
  JsonWriter json;
  json.begin_object().key("exceptions").begin_array();
  for (const ExceptionGroup& group : groups) group.write(json, patterns);
  json.end_array().key("omitted").value(omitted).key("incomplete").value(cost.timed_out).end_object();
  return std::move(json).text();
}

Result<std::string> exception_lines_json(const LogStore& store, const LogQuery& asked, const std::string& id) {
  LogQuery query = asked;
  query.accept = [&id, &selects = asked.accept](const LogLine& line) {
    const std::optional<LoggedException> found = exception_in(line);
    return found && found->id() == id && (!selects || selects(line));
  };
  const LogPage page = store.search(query, {.limit = kMaxExceptionLines});
  const LogPipeline unchanged;
  LokiStreams streams(unchanged, false);
  for (const LogLine& line : page.lines) streams.add(line);
  if (page.cost.timed_out) return streams.query_json("the search took too long; choose a shorter time range");
  return streams.query_json(page.next ? "there may be older lines; choose an earlier time range" : "");
}

using LogSummary = Result<std::string> (*)(const LogStore&, const LogQuery&, const std::string& id);

Task<http::Response> answer_summary(LogSearcher* searcher, LogSummary summary, http::Request request) {
  LogParameters parameters(request.query());
  LogPipeline pipeline;
  LogQuery query = co_await summary_query(parameters, pipeline);
  query.deadline = steady_now() + kSummaryTimeout;
  const std::string id = request.param("id");
  co_return http::json(co_await searcher->run([&](const LogStore& store) { return summary(store, query, id); }));
}

}  // namespace

void add_log_summary_routes(http::Routes& routes, LogSearcher& searcher) {
  const auto add = [&](std::string_view path, LogSummary summary) {
    routes.get(path, [&searcher, summary](http::Request request) {
      return answer_summary(&searcher, summary, std::move(request));
    });
  };
  add("/api/logs/volume", volume_json);
  add("/api/logs/exceptions", exceptions_json);
  add("/api/logs/exceptions/{id}", exception_lines_json);
}

}  // namespace skerry::platform::collector
