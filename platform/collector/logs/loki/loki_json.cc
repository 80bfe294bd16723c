// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/loki_json.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "platform/collector/logs/log_time.h"
#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {
namespace {

void write_loki_labels(JsonWriter& json, const auto& labels) {
  json.begin_object();
  for (const auto& [name, value] : labels) json.key(name).value(value);
  json.end_object();
}

std::string loki_entry(const LogLine& line, const LineLabels& labels, bool categorized) {
  JsonWriter json;
  json.begin_array().value(std::to_string(line.time)).value(labels.message());
  if (categorized) {
    json.begin_object();
    for (const auto kind : {LineLabels::Kind::kMetadata, LineLabels::Kind::kParsed}) {
      const LokiLabels some = labels.of_kind(kind);
      if (some.empty()) continue;
      write_loki_labels(json.key(kind == LineLabels::Kind::kParsed ? "parsed" : "structuredMetadata"), some);
    }
    json.end_object();
  }
  json.end_array();
  return std::move(json).text();
}

JsonWriter& begin_loki_data(JsonWriter& json, std::string_view warning = {}) {
  json.begin_object().key("status").value("success");
  if (!warning.empty()) json.key("warnings").begin_array().value(warning).end_array();
  return json.key("data");
}

void write_loki_sample(JsonWriter& json, std::int64_t time, double value) {
  json.begin_array().raw(fmt::format("{}.{:03}", time / kLogTicksPerSecond, time % kLogTicksPerSecond / 1'000'000));
  json.value(promql::format_float(value)).end_array();
}

std::string_view detected_type(const std::set<std::string>& values) {
  const auto all = [&values](auto is) { return std::ranges::all_of(values, is); };
  if (all([](const std::string& value) { return value == "true" || value == "false"; })) return "boolean";
  if (!all([](const std::string& value) { return parse_log_number(value).has_value(); })) return "string";
  return all([](const std::string& value) { return value.find_first_of(".eE") == std::string::npos; }) ? "int"
                                                                                                       : "float";
}

}  // namespace

void LokiStreams::add(const LogLine& line) {
  LineLabels labels(line);
  pipeline_.run(line, labels);
  JsonWriter name;
  write_loki_labels(name, categorized_ ? labels.of_kind(LineLabels::Kind::kStream) : labels.all());
  const auto [stream, is_new] = streams_.try_emplace(std::move(name).text());
  if (is_new) bytes_ += stream->first.size();
  std::string& entry = stream->second.emplace_back(loki_entry(line, labels, categorized_));
  entry.shrink_to_fit();
  bytes_ += entry.size();
  ++lines_;
}

void LokiStreams::write(JsonWriter& json) const {
  json.begin_array();
  for (const auto& [labels, entries] : streams_) {
    json.begin_object().key("stream").raw(labels).key("values").begin_array();
    for (const std::string& entry : entries) json.raw(entry);
    json.end_array().end_object();
  }
  json.end_array();
}

std::string LokiStreams::query_json(std::string_view warning) const {
  JsonWriter json;
  begin_loki_data(json, warning).begin_object().key("resultType").value("streams");
  // Grafana reads the body as a stream, so the flags must come before the result.
  if (categorized_) json.key("encodingFlags").raw(R"(["categorize-labels"])");
  write(json.key("result"));
  json.end_object().end_object();
  return std::move(json).text();
}

std::string LokiStreams::take_tail_json() {
  JsonWriter json;
  write(json.begin_object().key("streams"));
  json.end_object();
  streams_.clear();
  lines_ = bytes_ = 0;
  return std::move(json).text();
}

Result<std::string> loki_metrics_json(const std::vector<promql::Series>& series, const LogSteps& steps, bool instant) {
  JsonWriter json;
  begin_loki_data(json).begin_object().key("resultType").value(instant ? "vector" : "matrix");
  json.key("result").begin_array();
  for (const auto& [labels, samples, histograms] : series) {
    write_loki_labels(json.begin_object().key("metric"), labels);
    json.key(instant ? "value" : "values");
    if (!instant) json.begin_array();
    for (const Sample& sample : samples)
      write_loki_sample(json, steps.at(static_cast<std::size_t>(sample.time)), sample.value);
    if (!instant) json.end_array();
    json.end_object();
    if (json.size() > kMaxLokiMetricsBytes) {
      return fail(Error::invalid_argument(
          "the response exceeds {} bytes; use a longer step, or aggregate with sum by (...)", kMaxLokiMetricsBytes));
    }
  }
  json.end_array().end_object().end_object();
  return std::move(json).text();
}

std::string loki_list_json(const std::set<std::string>& texts, std::string_view warning) {
  JsonWriter json;
  begin_loki_data(json, warning).begin_array();
  for (const std::string& text : texts) json.value(text);
  json.end_array().end_object();
  return std::move(json).text();
}

std::string loki_series_json(const std::set<LokiLabels>& streams, std::string_view warning) {
  JsonWriter json;
  begin_loki_data(json, warning).begin_array();
  for (const LokiLabels& labels : streams) write_loki_labels(json, labels);
  json.end_array().end_object();
  return std::move(json).text();
}

std::string loki_detected_fields_json(const std::vector<LogLine>& lines, std::size_t limit) {
  struct Detected {
    std::set<std::string> values;
    std::set<std::string_view> parsers;
  };
  std::map<std::string, Detected> fields;
  const auto add = [&](const LokiLabels& labels, std::string_view parser) {
    for (const auto& [name, value] : labels) {
      if (fields.size() >= limit && !fields.contains(name)) continue;
      fields[name].values.insert(value);
      if (!parser.empty()) fields[name].parsers.insert(parser);
    }
  };
  for (const LogLine& line : lines) {
    LineLabels labels(line);
    add(labels.of_kind(LineLabels::Kind::kMetadata), "");
    const bool is_json = line.message.starts_with('{');
    if (is_json) extract_json(labels);
    if (!is_json) extract_logfmt(labels);
    add(labels.of_kind(LineLabels::Kind::kParsed), is_json ? "json" : "logfmt");
  }
  JsonWriter json;
  json.begin_object().key("fields").begin_array();
  for (const auto& [name, field] : fields) {
    json.begin_object().key("label").value(name).key("type").value(detected_type(field.values));
    json.key("cardinality").value(field.values.size()).key("parsers");
    if (field.parsers.empty()) {
      json.null();
    } else {
      json.begin_array();
      for (const std::string_view parser : field.parsers) json.value(parser);
      json.end_array();
    }
    json.end_object();
  }
  json.end_array().key("limit").value(limit).end_object();
  return std::move(json).text();
}

}  // namespace skerry::platform::collector
