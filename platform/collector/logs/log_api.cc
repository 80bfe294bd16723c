// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_api.h"

#include <fmt/core.h>

#include <algorithm>

#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/logs/log_time.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kDefaultLogLimit = 100;
constexpr std::size_t kDefaultFollowLimit = 1000;
constexpr std::int64_t kMaxFollowWait = 30 * kLogTicksPerSecond;

// Jaeger shows trace IDs without their leading zeros.
std::optional<telemetry::TraceId> lenient_trace_id(std::string text) {
  make_lower_case(text);
  if (text.size() < telemetry::TraceId::kHexDigits) text.insert(0, telemetry::TraceId::kHexDigits - text.size(), '0');
  return telemetry::TraceId::from_hex(text);
}

LogQuery log_query_of(LogParameters& parameters, std::string_view own_parameter) {
  parameters.allow_only({"service", "instance", "level", "text", "field", "trace_id", "span_id", "from", "to", "since",
                         "limit", "cursor", own_parameter});
  LogQuery query{.services = parameters.all("service")};
  query.to = parameters.time("to", query.to);
  const std::int64_t end = parameters.text("to").empty() ? log_clock_now() : query.to;
  query.from = parameters.time("from", end - parameters.duration("since", end));
  add_log_filters(parameters, query);
  if (query.to < query.from) parameters.refuse("to", "a time after 'from'");
  if (const std::string text = parameters.text("trace_id"); !text.empty()) {
    query.trace_id = lenient_trace_id(text).value_or(telemetry::TraceId());
    if (!query.trace_id.valid()) parameters.refuse("trace_id", "up to 32 hexadecimal digits, not all zero");
  }
  if (const std::string text = parameters.text("span_id"); !text.empty()) {
    const std::optional<telemetry::SpanId> span = telemetry::SpanId::from_hex(text);
    if (!span) parameters.refuse("span_id", "16 lower-case hexadecimal digits, not all zero");
    query.accept = [span](const LogLine& line) { return line.span_id == span; };
  }
  return query;
}

LogPaging log_paging_of(LogParameters& parameters) {
  LogPaging paging{.limit = parameters.limit(kDefaultLogLimit)};
  const std::string order = parameters.text("order");
  if (!order.empty() && order != "newest" && order != "oldest") parameters.refuse("order", "newest or oldest");
  if (order == "oldest") paging.order = LogOrder::kOldestFirst;
  const std::string cursor = parameters.text("cursor");
  if (cursor.empty()) return paging;
  const std::size_t dash = cursor.find('-');
  const std::optional<std::int64_t> time = parse_log_count(cursor.substr(0, dash));
  const std::optional<std::int64_t> sequence = parse_log_count(cursor.substr(dash + 1));
  if (dash == std::string::npos || !time || !sequence) parameters.refuse("cursor", "the next_cursor of a search");
  paging.after = LogPosition{time.value_or(0), static_cast<std::uint64_t>(sequence.value_or(0))};
  return paging;
}

void write_log_fields(JsonWriter& json, std::string_view name, const std::vector<LogField>& fields) {
  json.key(name).begin_object();
  for (const LogField& field : fields) {
    json.key(field.key);
    if (field.is_json) {
      json.raw(field.value);
    } else {
      json.value(field.value);
    }
  }
  json.end_object();
}

void write_log_line(JsonWriter& json, const LogLine& line) {
  json.begin_object().key("time").value(format_log_time(line.time));
  json.key("level").value(severity_name(line.severity));
  json.key("service").value(line.source->service).key("instance").value(line.source->instance);
  if (line.trace_id.valid()) json.key("trace_id").value(line.trace_id.to_hex());
  if (line.span_id.valid()) json.key("span_id").value(line.span_id.to_hex());
  json.key("message").value(line.message);
  write_log_fields(json, "fields", line.fields);
  write_log_fields(json, "resource", line.source->attributes);
  json.end_object();
}

http::Response log_page_response(const LogPage& page, std::uint64_t follow_cursor) {
  JsonWriter json;
  json.begin_object().key("lines").begin_array();
  for (const LogLine& line : page.lines) write_log_line(json, line);
  json.end_array();
  if (page.next) json.key("next_cursor").value(fmt::format("{}-{}", page.next->time, page.next->sequence));
  json.key("follow_cursor").value(std::to_string(follow_cursor));
  json.key("stats").begin_object().key("blocks_read").value(page.cost.blocks_read);
  json.key("blocks_skipped").value(page.cost.blocks_skipped).key("lines_read").value(page.cost.lines_read);
  json.end_object().end_object();
  return http::json(std::move(json).text());
}

Task<http::Response> search_logs(LogSearcher* searcher, http::Request request) {
  LogParameters parameters(request.query());
  LogQuery query = log_query_of(parameters, "order");
  const LogPaging paging = log_paging_of(parameters);
  co_await parameters.check();
  const LogPage page = co_await searcher->search(std::move(query), paging);
  co_return log_page_response(page, page.last_sequence);
}

Task<http::Response> follow_logs(LogSearcher* searcher, http::Request request) {
  LogParameters parameters(request.query());
  LogQuery query = log_query_of(parameters, "wait");
  const std::optional<std::int64_t> cursor = parse_log_count(parameters.text("cursor"));
  if (!cursor) parameters.refuse("cursor", "the follow_cursor of a search");
  query.after_sequence = static_cast<std::uint64_t>(cursor.value_or(0));
  const std::size_t limit = parameters.limit(kDefaultFollowLimit);
  const std::chrono::nanoseconds wait(std::min(parameters.duration("wait", 0), kMaxFollowWait));
  co_await parameters.check();
  LogPage page = co_await searcher->follow(std::move(query), limit, wait);
  const std::uint64_t resume_after = page.resume_after();
  page.next.reset();
  co_return log_page_response(page, resume_after);
}

Result<std::string> log_services_json(const LogStore& store) {
  JsonWriter json;
  json.begin_object().key("services").begin_array();
  for (const ServiceLogUsage& usage : store.services()) {
    json.begin_object().key("name").value(usage.service).key("lines").value(usage.lines);
    json.key("bytes").value(usage.bytes).end_object();
  }
  json.end_array().end_object();
  return std::move(json).text();
}

Task<http::Response> list_log_services(LogSearcher* searcher) {
  co_return http::json(co_await searcher->run(log_services_json));
}

}  // namespace

void add_log_filters(LogParameters& parameters, LogQuery& query) {
  if (!parameters.text("from").empty() && !parameters.text("since").empty())
    parameters.refuse("since", "no value together with 'from'");
  if (const std::string instance = parameters.text("instance"); !instance.empty()) query.instance = instance;
  for (std::string& text : parameters.all("text")) query.texts.push_back(std::move(text));
  if (const std::string level = parameters.text("level"); !level.empty()) {
    const std::optional<Severity> severity = parse_severity(level);
    if (!severity) parameters.refuse("level", "trace, debug, info, warning, error or fatal");
    query.min_severity = std::max(query.min_severity, severity.value_or(Severity::kUnknown));
  }
  for (const std::string& field : parameters.all("field")) {
    const std::size_t equals = field.find('=');
    if (equals == std::string::npos) parameters.refuse("field", "KEY=VALUE");
    query.fields.emplace_back(field.substr(0, equals), field.substr(equals + 1));
  }
}

void add_log_routes(http::Routes& routes, LogSearcher& searcher) {
  routes.get("/api/logs", [&searcher](http::Request request) { return search_logs(&searcher, std::move(request)); });
  routes.get("/api/logs/follow",
             [&searcher](http::Request request) { return follow_logs(&searcher, std::move(request)); });
  routes.get("/api/logs/services", [&searcher](const http::Request&) { return list_log_services(&searcher); });
}

}  // namespace skerry::platform::collector
