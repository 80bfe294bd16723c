// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/requests/request_api.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <limits>

#include "platform/collector/logs/log_line.h"
#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/logs/log_time.h"
#include "platform/collector/traces/requests/request_search.h"
#include "skerry/async/blocking.h"
#include "skerry/base/clock.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

/// After this time a search returns what it has found, with a cursor.
constexpr std::chrono::seconds kRequestSearchTime{2};
constexpr std::int64_t kLatestTime = std::numeric_limits<std::int64_t>::max();

bool flag_of(LogParameters& parameters, std::string_view name) {
  const std::string text = parameters.text(name);
  if (!text.empty() && text != "true" && text != "false") parameters.refuse(name, "true or false");
  return text == "true";
}

void read_status(LogParameters& parameters, RequestQuery& query) {
  const std::string text = parameters.text("status");
  if (text.empty()) return;
  for (const RequestResult result : {RequestResult::kOk, RequestResult::kRefused, RequestResult::kFailed}) {
    if (text == result_name(result)) query.result = result;
  }
  const bool is_class = text.ends_with("xx");
  const std::int64_t lowest = parse_log_count(is_class ? text.substr(0, text.size() - 2) + "00" : text).value_or(0);
  if (lowest >= 100 && lowest < 600) {
    query.status.emplace(static_cast<int>(lowest), static_cast<int>(lowest) + (is_class ? 99 : 0));
  } else if (!query.result) {
    parameters.refuse("status", "ok, refused, failed, a status such as 404, or a class such as 5xx");
  }
}

void read_range(LogParameters& parameters, RequestQuery& query) {
  const std::int64_t to = parameters.time("to", kLatestTime);
  const std::int64_t end = to == kLatestTime ? log_clock_now() : to;
  const std::int64_t from = parameters.time("from", std::max<std::int64_t>(end - parameters.duration("since", end), 0));
  if (!parameters.text("from").empty() && !parameters.text("since").empty()) {
    parameters.refuse("since", "no value together with 'from'");
  }
  if (to < from) parameters.refuse("to", "a time after 'from'");
  query.from = static_cast<std::uint64_t>(from);
  query.to = static_cast<std::uint64_t>(to);
  if (const std::string text = parameters.text("cursor"); !text.empty()) {
    const std::optional<std::int64_t> cursor = parse_log_count(text);
    if (!cursor) parameters.refuse("cursor", "the next_cursor of a search");
    query.cursor = static_cast<std::uint64_t>(cursor.value_or(0));
  }
}

Result<RequestQuery> request_query_of(std::string_view query_string) {
  LogParameters parameters(query_string);
  parameters.allow_only({"internal", "service", "operation", "min_duration", "errors", "status", "outcome", "id",
                         "attribute", "text", "from", "to", "since", "limit", "cursor"});
  RequestQuery query{.with_internal = flag_of(parameters, "internal"),
                     .service = parameters.text("service"),
                     .operation = parameters.text("operation"),
                     .with_errors = flag_of(parameters, "errors"),
                     .outcome = parameters.text("outcome"),
                     .id = parameters.text("id"),
                     .texts = parameters.all("text")};
  read_status(parameters, query);
  read_range(parameters, query);
  if (const std::string text = parameters.text("min_duration"); !text.empty()) {
    const std::optional<std::uint64_t> duration = parse_go_duration(text);
    if (!duration) parameters.refuse("min_duration", "a duration such as 500us, 5ms or 1.5s");
    query.min_duration = duration.value_or(0);
  }
  for (const std::string& attribute : parameters.all("attribute")) {
    const std::size_t equals = attribute.find('=');
    if (equals == std::string::npos || equals == 0) parameters.refuse("attribute", "KEY=VALUE");
    query.attributes.emplace_back(attribute.substr(0, equals), attribute.substr(equals + 1));
  }
  if (const std::string text = parameters.text("limit"); !text.empty()) {
    query.limit = static_cast<std::size_t>(parse_log_count(text).value_or(0));
    if (query.limit < 1 || query.limit > kMaxRequestsPerPage) {
      parameters.refuse("limit", fmt::format("1 to {}", kMaxRequestsPerPage));
    }
  }
  if (Result<> checked = parameters.check(); !checked) return fail(std::move(checked));
  return query;
}

void write_if_set(JsonWriter& json, std::string_view key, std::string_view text) {
  if (!text.empty()) json.key(key).value(text);
}

void write_notable(JsonWriter& json, const NotableSpan& span) {
  json.begin_object().key("span_id").value(span.span_id).key("service").value(span.service);
  json.key("name").value(span.name);
  write_if_set(json, "error", span.error);
  json.end_object();
}

void write_notables(JsonWriter& json, std::string_view key, const std::vector<NotableSpan>& spans) {
  json.key(key).begin_array();
  for (const NotableSpan& span : spans) write_notable(json, span);
  json.end_array();
}

std::string request_time(std::uint64_t time) {
  return format_log_time(static_cast<std::int64_t>(std::min<std::uint64_t>(time, kLatestTime)));
}

void write_request(JsonWriter& json, const RequestSummary& summary) {
  json.begin_object().key("trace_id").value(summary.trace_id.to_hex());
  json.key("started_at").value(request_time(summary.start)).key("duration_us").value(summary.duration / 1000);
  json.key("response_time_us").value(summary.response_time / 1000).key("internal").value(summary.internal);
  json.key("service").value(summary.service).key("operation").value(summary.operation);
  write_if_set(json, "method", summary.method);
  write_if_set(json, "route", summary.route);
  write_if_set(json, "path", summary.path);
  if (summary.status) json.key("status").value(*summary.status);
  write_if_set(json, "grpc_status", summary.grpc_status);
  json.key("result").value(result_name(summary.result));
  write_if_set(json, "outcome", summary.outcome);
  write_if_set(json, "reason", summary.reason);
  if (summary.cause) write_notable(json.key("cause"), *summary.cause);
  write_if_set(json, "order_id", summary.order_id);
  write_if_set(json, "saga_id", summary.saga_id);
  json.key("spans").value(summary.spans).key("failed_spans").value(summary.failed_spans);
  json.key("incomplete").value(summary.incomplete).key("services").begin_array();
  for (const auto& [service, spans] : summary.services) {
    json.begin_object().key("service").value(service).key("spans").value(spans).end_object();
  }
  json.end_array().key("retry_count").value(summary.retry_count);
  write_notables(json, "retries", summary.retries);
  write_notables(json, "compensations", summary.compensations);
  json.end_object();
}

void write_requests(JsonWriter& json, const RequestPage& page) {
  json.key("requests").begin_array();
  for (const RequestSummary& summary : page.requests) write_request(json, summary);
  json.end_array();
}

Result<> write_search(JsonWriter& json, const TraceStore& store, const http::Request& request) {
  Result<RequestQuery> query = request_query_of(request.query());
  if (!query) return fail(std::move(query));
  const RequestPage page = search_requests(store, *query, steady_now() + kRequestSearchTime);
  write_requests(json.begin_object(), page);
  if (page.next) json.key("next_cursor").value(std::to_string(*page.next));
  if (page.next) json.key("searched_back_to").value(request_time(*page.next));
  json.end_object();
  return {};
}

Result<StoredTrace> named_trace(const TraceStore& store, const http::Request& request) {
  const std::optional<telemetry::TraceId> id = parse_trace_id(request.param("id"));
  if (!id) return fail(Error::invalid_argument("invalid trace ID: expected 1 to 32 hexadecimal digits, not all zero"));
  std::optional<StoredTrace> trace = store.find(*id);
  if (!trace) return fail(Error::not_found("no trace {}", id->to_hex()));
  return *std::move(trace);
}

Result<> write_one(JsonWriter& json, const TraceStore& store, const http::Request& request) {
  Result<StoredTrace> trace = named_trace(store, request);
  if (!trace) return fail(std::move(trace));
  write_request(json, summarize_request(*trace));
  return {};
}

Result<> write_related(JsonWriter& json, const TraceStore& store, const http::Request& request) {
  Result<StoredTrace> trace = named_trace(store, request);
  if (!trace) return fail(std::move(trace));
  const RequestPage page =
      related_requests(store, *trace, summarize_request(*trace), steady_now() + kRequestSearchTime);
  write_requests(json.begin_object(), page);
  json.key("truncated").value(page.next.has_value()).end_object();
  return {};
}

using RequestEndpoint = Result<> (*)(JsonWriter&, const TraceStore&, const http::Request&);

Task<http::Response> serve_requests(RequestEndpoint endpoint, const TraceStore* store, Bulkhead* queries,
                                    http::Request request) {
  JsonWriter json;
  const auto run = [&] { return blocking([&] { return endpoint(json, *store, request); }); };
  co_await (*queries)(run);
  co_return http::json(std::move(json).text());
}

}  // namespace

void add_request_routes(http::Routes& routes, const TraceStore& store, Bulkhead& queries) {
  const auto add = [&](std::string_view pattern, RequestEndpoint endpoint) {
    routes.get(pattern, [endpoint, &store, &queries](http::Request request) {
      return serve_requests(endpoint, &store, &queries, std::move(request));
    });
  };
  add("/api/requests", write_search);
  add("/api/requests/{id}", write_one);
  add("/api/requests/{id}/related", write_related);
}

}  // namespace skerry::platform::collector
