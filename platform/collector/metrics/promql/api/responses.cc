// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/api/responses.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <span>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/json_writer.h"
#include "skerry/base/version.h"

namespace skerry::platform::collector::promql {
namespace {

/// Grafana decides by this version which endpoints and parameters it uses.
constexpr std::string_view kCompatibleVersion = "3.0.0";

void begin_success(JsonWriter& json) { json.begin_object().key("status").value("success").key("data"); }

std::string remarks_member(std::string_view key, std::span<const std::string> remarks) {
  if (remarks.empty()) return "";
  JsonWriter json;
  json.begin_array();
  for (const std::string& remark : remarks) json.value(remark);
  return fmt::format(R"(,"{}":{})", key, std::move(json.end_array()).text());
}

std::string end_success(JsonWriter& json, bool truncated = false) {
  if (truncated) json.key("warnings").begin_array().value(kTruncatedWarning).end_array();
  json.end_object();
  return std::move(json).text();
}

void write_labels(JsonWriter& json, const Labels& labels) {
  json.begin_object();
  for (const Label& label : labels) json.key(label.name).value(label.value);
  json.end_object();
}

std::string seconds_text(Timestamp time) { return format_float(static_cast<double>(time) / 1000); }

std::string value_text(double value) {
  const double magnitude = std::abs(value);
  return magnitude != 0 && (magnitude < 1e-6 || magnitude >= 1e21) ? format_float_general(value) : format_float(value);
}

void append_histogram(std::string& out, Timestamp time, const NativeHistogram& histogram) {
  out += fmt::format(R"([{},{{"count":"{}","sum":"{}")", seconds_text(time), value_text(histogram.count),
                     value_text(histogram.sum));
  bool has_buckets = false;
  for_each_bucket(histogram, [&](double lower, double upper, double count) {
    out += std::exchange(has_buckets, true) ? "," : R"(,"buckets":[)";
    out += fmt::format(R"([{},"{}","{}","{}"])", static_cast<int>(closed_ends(histogram, lower, upper)),
                       value_text(lower), value_text(upper), value_text(count));
  });
  out += has_buckets ? "]}]" : "}]";
}

// The answer lists the floats and the histograms of a series separately.
void put_floats_first(Series& series) {
  std::vector<Sample> of_histograms;
  std::size_t floats = 0;
  for (std::size_t i = 0; i < series.histograms.size(); ++i) {
    if (series.histograms[i] == nullptr) series.samples[floats++] = series.samples[i];
    if (series.histograms[i] != nullptr) of_histograms.push_back(series.samples[i]);
  }
  std::ranges::copy(of_histograms, series.samples.begin() + static_cast<std::ptrdiff_t>(floats));
  std::erase(series.histograms, nullptr);
}

// Writes [seconds,"value"]. Large responses consist of little else, so the common case does not allocate.
void append_point(std::string& out, Sample sample) {
  const double magnitude = std::abs(sample.value);
  if (sample.time < 0 || !(magnitude == 0 || (magnitude >= 1e-6 && magnitude < 1e15))) {
    out += fmt::format(R"([{},"{}"])", seconds_text(sample.time), value_text(sample.value));
    return;
  }
  constexpr std::size_t kNumberBytes = 32;
  std::array<char, 3 * kNumberBytes> text;
  char* end = text.data();
  *end++ = '[';
  end = std::to_chars(end, end + kNumberBytes, sample.time / 1000).ptr;
  if (const Timestamp milliseconds = sample.time % 1000; milliseconds != 0) {
    *end++ = '.';
    for (const int unit : {100, 10, 1}) *end++ = static_cast<char>('0' + milliseconds / unit % 10);
  }
  *end++ = ',';
  *end++ = '"';
  end = std::to_chars(end, end + kNumberBytes, sample.value, std::chars_format::fixed).ptr;
  *end++ = '"';
  *end++ = ']';
  out.append(text.data(), end);
}

}  // namespace

std::string QueryJson::opening() const {
  // In the order of ValueType.
  constexpr std::array<std::string_view, 4> kResultTypes = {"scalar", "vector", "matrix", "string"};
  std::string out = fmt::format(R"({{"status":"success","data":{{"resultType":"{}","result":)",
                                kResultTypes[std::to_underlying(result_.type)]);
  if (result_.type == ValueType::kString) {
    JsonWriter json;
    out += std::move(json.begin_array().raw(seconds_text(time_)).value(result_.text).end_array()).text();
  } else if (result_.type == ValueType::kScalar) {
    append_point(out, result_.series.front().samples.front());
  } else {
    out += '[';
  }
  return out;
}

void QueryJson::append_series(std::string& out, std::size_t min_bytes) {
  const bool is_matrix = result_.type == ValueType::kMatrix;
  Series& series = result_.series[series_];
  if (sample_ == 0) {
    JsonWriter labels;
    write_labels(labels, series.labels);
    out.append(series_ > 0 ? "," : "").append(R"({"metric":)").append(std::move(labels).text());
    put_floats_first(series);
  }
  const std::size_t floats = series.samples.size() - series.histograms.size();
  do {
    if (sample_ == floats) {
      out.append(floats > 0 ? "]" : "").append(is_matrix ? R"(,"histograms":[)" : R"(,"histogram":)");
    } else if (sample_ == 0) {
      out += is_matrix ? R"(,"values":[)" : R"(,"value":)";
    } else {
      out += ',';
    }
    if (sample_ < floats) {
      append_point(out, series.samples[sample_]);
    } else {
      append_histogram(out, series.samples[sample_].time, *series.histograms[sample_ - floats]);
    }
  } while (++sample_ < series.samples.size() && out.size() < min_bytes);
  if (sample_ < series.samples.size()) return;
  out += is_matrix ? "]}" : "}";
  series = {};
  ++series_;
  sample_ = 0;
}

std::string QueryJson::closing() const {
  return "}" + remarks_member("warnings", result_.warnings) + remarks_member("infos", result_.infos) + "}";
}

std::string QueryJson::next_part(std::size_t min_bytes) {
  std::string out = std::exchange(has_begun_, true) ? "" : opening();
  if (result_.type == ValueType::kVector || result_.type == ValueType::kMatrix) {
    while (series_ < result_.series.size()) {
      if (out.size() >= min_bytes) return out;
      append_series(out, min_bytes);
    }
    out += ']';
  }
  is_complete_ = true;
  return out + closing();
}

std::size_t listed_bytes(std::string_view text) {
  constexpr std::size_t kItemBytes = 48;
  constexpr std::size_t kEscapeBytes = 6;
  const auto escapes = static_cast<std::size_t>(std::ranges::count_if(text, [](char character) {
    return static_cast<unsigned char>(character) < ' ' || character == '"' || character == '\\';
  }));
  return kItemBytes + text.size() + 2 * (text.size() + escapes * kEscapeBytes);
}

std::size_t listed_bytes(const Labels& labels) {
  std::size_t bytes = sizeof(Label);
  for (const Label& label : labels) bytes += listed_bytes(label.name) + listed_bytes(label.value);
  return bytes;
}

std::string list_json(const std::set<std::string>& names, bool truncated) {
  JsonWriter json;
  begin_success(json);
  json.begin_array();
  for (const std::string& name : names) json.value(name);
  return end_success(json.end_array(), truncated);
}

std::string list_json(const std::set<Labels>& series, bool truncated) {
  JsonWriter json;
  begin_success(json);
  json.begin_array();
  for (const Labels& labels : series) write_labels(json, labels);
  return end_success(json.end_array(), truncated);
}

std::string exemplars_json(const std::map<Labels, std::vector<Exemplar>>& exemplars) {
  JsonWriter json;
  begin_success(json);
  json.begin_array();
  for (const auto& [series, of_series] : exemplars) {
    write_labels(json.begin_object().key("seriesLabels"), series);
    json.key("exemplars").begin_array();
    for (const Exemplar& exemplar : of_series) {
      write_labels(json.begin_object().key("labels"), exemplar.labels);
      json.key("value").value(format_float(exemplar.sample.value));
      json.key("timestamp").raw(seconds_text(exemplar.sample.time)).end_object();
    }
    json.end_array().end_object();
  }
  return end_success(json.end_array());
}

std::string metadata_json(const std::map<std::string, std::vector<MetricMetadata>>& metadata) {
  JsonWriter json;
  begin_success(json);
  json.begin_object();
  for (const auto& [name, variants] : metadata) {
    json.key(name).begin_array();
    for (const MetricMetadata& one : variants) {
      json.begin_object().key("type").value(one.type).key("help").value(one.help).key("unit").value(one.unit);
      json.end_object();
    }
    json.end_array();
  }
  return end_success(json.end_object());
}

std::string build_info_json() {
  JsonWriter json;
  begin_success(json);
  json.begin_object()
      .key("version")
      .value(kCompatibleVersion)
      .key("revision")
      .value(fmt::format("skerry {}", kVersion));
  for (const std::string_view key : {"branch", "buildUser", "buildDate", "goVersion"}) json.key(key).value("");
  return end_success(json.end_object());
}

std::string error_json(std::string_view type, std::string_view message) {
  JsonWriter json;
  json.begin_object().key("status").value("error").key("errorType").value(type).key("error").value(message);
  return std::move(json.end_object()).text();
}

}  // namespace skerry::platform::collector::promql
