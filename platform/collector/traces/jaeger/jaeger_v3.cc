// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/jaeger/jaeger_v3.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <map>
#include <set>
#include <unordered_set>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kDefaultSearchDepth = 100;

// A parameter's names, and the parameter of version 1 with the same syntax.
struct V3Parameter {
  std::string_view name;
  std::string_view old_name;
  std::string_view v1_name;
};
constexpr std::array<V3Parameter, 5> kV3Parameters{{{"query.searchDepth", "query.search_depth", "limit"},
                                                    {"query.searchDepth", "query.num_traces", "limit"},
                                                    {"query.durationMin", "query.duration_min", "minDuration"},
                                                    {"query.durationMax", "query.duration_max", "maxDuration"},
                                                    {"query.attributes", "query.attributes", "tags"}}};

std::string v3_value(const QueryParameters& parameters, std::string_view name, std::string_view old_name) {
  const auto found = std::ranges::find_if(
      parameters, [&](const auto& one) { return (one.first == name || one.first == old_name) && !one.second.empty(); });
  return found == parameters.end() ? std::string() : found->second;
}

// Nanoseconds since 1970, limited to what they can express.
Result<std::uint64_t> v3_time(const QueryParameters& parameters, std::string_view name, std::string_view old_name) {
  constexpr std::uint64_t kNanosPerSecond = 1'000'000'000;
  constexpr auto kMaxSeconds =
      static_cast<std::int64_t>(std::numeric_limits<std::uint64_t>::max() / kNanosPerSecond - 1);
  std::string text = v3_value(parameters, name, old_name);
  // Grafana does not escape the plus sign of a UTC offset.
  std::ranges::replace(text, ' ', '+');
  google::protobuf::Timestamp time;
  if (!google::protobuf::util::TimeUtil::FromString(text, &time)) {
    return fail(Error::invalid_argument("parameter '{}': expected an RFC 3339 time, got '{}'", name, text));
  }
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(time.seconds(), 0, kMaxSeconds)) * kNanosPerSecond +
         static_cast<std::uint64_t>(time.nanos());
}

// Protobuf's JSON omits fields with their default value, and writes 64-bit integers as strings.
void write_text(JsonWriter& json, std::string_view key, std::string_view text) {
  if (!text.empty()) json.key(key).value(text);
}
void write_count(JsonWriter& json, std::string_view key, std::int64_t count) {
  if (count != 0) json.key(key).value(count);
}
void write_time(JsonWriter& json, std::string_view key, std::uint64_t time) {
  if (time != 0) json.key(key).value(std::to_string(time));
}

void write_key_values(JsonWriter& json, std::string_view key, const OtlpAttributes& attributes);

// The decoders limit the nesting of values.
void write_any_value(JsonWriter& json, const OtlpValue& value) {
  json.begin_object();
  if (value.has_string_value()) json.key("stringValue").value(value.string_value());
  if (value.has_bool_value()) json.key("boolValue").value(value.bool_value());
  if (value.has_int_value()) json.key("intValue").value(std::to_string(value.int_value()));
  if (value.has_double_value()) json.key("doubleValue").value(value.double_value());
  if (value.has_bytes_value()) json.key("bytesValue").value(base64_encode(value.bytes_value()));
  if (value.has_array_value()) {
    json.key("arrayValue").begin_object().key("values").begin_array();
    for (const OtlpValue& item : value.array_value().values()) write_any_value(json, item);
    json.end_array().end_object();
  }
  if (value.has_kvlist_value()) {
    json.key("kvlistValue").begin_object();
    write_key_values(json, "values", value.kvlist_value().values());
    json.end_object();
  }
  json.end_object();
}

void write_key_values(JsonWriter& json, std::string_view key, const OtlpAttributes& attributes) {
  if (attributes.empty()) return;
  json.key(key).begin_array();
  for (const OtlpAttribute& attribute : attributes) {
    json.begin_object().key("key").value(attribute.key()).key("value");
    write_any_value(json, attribute.value());
    json.end_object();
  }
  json.end_array();
}

void write_attributes_of(JsonWriter& json, const auto& message) {
  write_key_values(json, "attributes", message.attributes());
  write_count(json, "droppedAttributesCount", message.dropped_attributes_count());
}

// The fields that spans and links have in common.
void write_context_of(JsonWriter& json, const auto& message) {
  write_text(json, "traceId", hex_encode(message.trace_id()));
  write_text(json, "spanId", hex_encode(message.span_id()));
  write_text(json, "traceState", message.trace_state());
  write_count(json, "flags", message.flags());
  write_attributes_of(json, message);
}

void write_otlp_span(JsonWriter& json, const OtlpSpan& span) {
  json.begin_object();
  write_context_of(json, span);
  write_text(json, "parentSpanId", hex_encode(span.parent_span_id()));
  write_text(json, "name", span.name());
  write_count(json, "kind", span.kind());
  write_time(json, "startTimeUnixNano", span.start_time_unix_nano());
  write_time(json, "endTimeUnixNano", span.end_time_unix_nano());
  if (span.events_size() > 0) {
    json.key("events").begin_array();
    for (const OtlpSpan::Event& event : span.events()) {
      json.begin_object();
      write_time(json, "timeUnixNano", event.time_unix_nano());
      write_text(json, "name", event.name());
      write_attributes_of(json, event);
      json.end_object();
    }
    json.end_array();
  }
  write_count(json, "droppedEventsCount", span.dropped_events_count());
  if (span.links_size() > 0) {
    json.key("links").begin_array();
    for (const OtlpSpan::Link& link : span.links()) {
      write_context_of(json.begin_object(), link);
      json.end_object();
    }
    json.end_array();
  }
  write_count(json, "droppedLinksCount", span.dropped_links_count());
  json.key("status").begin_object();
  write_text(json, "message", span.status().message());
  write_count(json, "code", span.status().code());
  json.end_object().end_object();
}

void write_resource_spans(JsonWriter& json, const SpanOrigin& origin, const std::vector<const OtlpSpan*>& spans) {
  json.begin_object().key("resource").begin_object();
  write_attributes_of(json, origin.resource);
  json.end_object().key("scopeSpans").begin_array().begin_object().key("scope").begin_object();
  write_text(json, "name", origin.scope.name());
  write_text(json, "version", origin.scope.version());
  write_attributes_of(json, origin.scope);
  json.end_object().key("spans").begin_array();
  for (const OtlpSpan* span : spans) write_otlp_span(json, *span);
  json.end_array().end_object().end_array().end_object();
}

void write_trace_summary(JsonWriter& json, const StoredTrace& trace) {
  struct Counts {
    std::int64_t spans = 0;
    std::int64_t errors = 0;
  };
  std::map<std::string_view, Counts> services;
  std::unordered_set<std::string_view> ids;
  std::uint64_t end = 0;
  for (const auto& [origin, span] : trace.spans) {
    Counts& counts = services[origin->service];
    ++counts.spans;
    counts.errors += has_failed(span) ? 1 : 0;
    ids.insert(span.span_id());
    end = std::max(end, span.end_time_unix_nano());
  }
  json.begin_object().key("traceId").value(trace.id.to_hex());
  const auto root =
      std::ranges::find_if(trace.spans, [](const StoredSpan& one) { return one.span.parent_span_id().empty(); });
  if (root != trace.spans.end()) {
    write_text(json, "rootServiceName", root->origin->service);
    write_text(json, "rootOperationName", root->span.name());
  }
  write_time(json, "minStartTimeUnixNano", trace.spans.front().span.start_time_unix_nano());
  write_time(json, "maxEndTimeUnixNano", end);
  json.key("spanCount").value(trace.spans.size());
  write_count(json, "errorSpanCount",
              std::ranges::count_if(trace.spans, [](const StoredSpan& one) { return has_failed(one.span); }));
  write_count(json, "orphanSpanCount", std::ranges::count_if(trace.spans, [&](const StoredSpan& one) {
                return !one.span.parent_span_id().empty() && !ids.contains(one.span.parent_span_id());
              }));
  json.key("services").begin_array();
  for (const auto& [name, counts] : services) {
    json.begin_object().key("name").value(name).key("spanCount").value(counts.spans);
    write_count(json, "errorSpanCount", counts.errors);
    json.end_object();
  }
  json.end_array().end_object();
}

}  // namespace

Result<TraceQuery> parse_v3_query(const QueryParameters& parameters) {
  if (!v3_value(parameters, "query.filter", "query.filter").empty()) {
    return fail(Error::invalid_argument("parameter 'query.filter' is not supported; use query.attributes"));
  }
  QueryParameters v1{{"service", v3_value(parameters, "query.serviceName", "query.service_name")},
                     {"limit", std::to_string(kDefaultSearchDepth)}};
  if (v1.front().second.empty()) return fail(Error::invalid_argument("parameter 'query.serviceName' is required"));
  Result<TraceRequest> request = parse_trace_request(v1, 0);
  // One at a time, so that an error can name the parameter.
  for (const V3Parameter& parameter : kV3Parameters) {
    std::string value = v3_value(parameters, parameter.name, parameter.old_name);
    // Zero is protobuf's way to leave a number unset.
    if (value.empty() || value == "0") continue;
    v1.emplace_back(parameter.v1_name, std::move(value));
    request = parse_trace_request(v1, 0);
    if (request) continue;
    const std::string& message = request.error().message();
    return fail(Error::invalid_argument("parameter '{}'{}", parameter.name, message.substr(message.find(':'))));
  }
  Result<std::uint64_t> from = v3_time(parameters, "query.startTimeMin", "query.start_time_min");
  if (!from) return fail(std::move(from));
  Result<std::uint64_t> to = v3_time(parameters, "query.startTimeMax", "query.start_time_max");
  if (!to) return fail(std::move(to));
  if (*from > *to) return fail(Error::invalid_argument("query.startTimeMin must be before query.startTimeMax"));
  TraceQuery query = std::move(request->query);
  query.operation = v3_value(parameters, "query.operationName", "query.operation_name");
  query.start_from = *from;
  query.start_to = *to;
  return query;
}

std::string v3_services(const std::vector<std::string>& services) {
  JsonWriter json;
  json.begin_object().key("services").begin_array();
  for (const std::string& service : services) json.value(service);
  json.end_array().end_object();
  return std::move(json).text();
}

std::string v3_operations(const std::vector<Operation>& operations, std::string_view kind) {
  std::set<Operation> listed;
  for (const Operation& operation : operations) {
    // The Jaeger UI requires a kind.
    const std::string shown = operation.kind.empty() ? "internal" : operation.kind;
    if (kind.empty() || shown == kind) listed.insert({operation.name, shown});
  }
  JsonWriter json;
  json.begin_object().key("operations").begin_array();
  for (const Operation& operation : listed) {
    json.begin_object().key("name").value(operation.name).key("spanKind").value(operation.kind).end_object();
  }
  json.end_array().end_object();
  return std::move(json).text();
}

std::string v3_traces(const std::vector<StoredTrace>& traces) {
  JsonWriter json;
  json.begin_object().key("result").begin_object().key("resourceSpans").begin_array();
  for (const StoredTrace& trace : traces) {
    std::vector<const SpanOrigin*> origins;
    std::map<const SpanOrigin*, std::vector<const OtlpSpan*>> by_origin;
    for (const auto& [origin, span] : trace.spans) {
      std::vector<const OtlpSpan*>& spans = by_origin[origin.get()];
      if (spans.empty()) origins.push_back(origin.get());
      spans.push_back(&span);
    }
    for (const SpanOrigin* origin : origins) write_resource_spans(json, *origin, by_origin[origin]);
  }
  json.end_array().end_object().end_object();
  return std::move(json).text();
}

std::string v3_summaries(const std::vector<StoredTrace>& traces) {
  JsonWriter json;
  json.begin_object().key("summaries").begin_array();
  for (const StoredTrace& trace : traces) write_trace_summary(json, trace);
  json.end_array().end_object();
  return std::move(json).text();
}

std::string v3_error(int status, std::string_view message) {
  JsonWriter json;
  json.begin_object().key("error").begin_object().key("httpCode").value(status).key("message").value(message);
  json.end_object().end_object();
  return std::move(json).text();
}

}  // namespace skerry::platform::collector
