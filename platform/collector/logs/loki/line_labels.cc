// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/line_labels.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxParsedNameBytes = 256;
constexpr std::size_t kMaxLevelBytes = 64;

// The store keeps only the range of a severity, which these labels give as OpenTelemetry names and numbers it.
std::string severity_label(std::string_view name, Severity severity) {
  if (severity == Severity::kUnknown) return {};
  if (name == "severity_number") return std::to_string(4 * static_cast<int>(severity) - 3);
  if (name != "severity_text") return {};
  return severity == Severity::kWarning ? "WARN" : upper_case(severity_name(severity));
}

char label_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ? c : '_';
}

std::string label_name_of(std::string_view key) {
  std::string name(key);
  std::ranges::transform(name, name.begin(), label_character);
  return name;
}

template <class F>
void for_each_json_scalar(const boost::json::object& object, const std::string& prefix, const F& visit) {
  if (prefix.size() > kMaxParsedNameBytes) return;
  for (const boost::json::key_value_pair& member : object) {
    const std::string key = prefix + std::string(member.key());
    const boost::json::value& value = member.value();
    if (value.is_object()) {
      for_each_json_scalar(value.get_object(), key + "_", visit);
    } else if (value.is_string()) {
      visit(key, std::string(value.get_string()));
    } else if (value.is_double()) {
      visit(key, fmt::format("{}", value.get_double()));
    } else if (!value.is_array() && !value.is_null()) {
      visit(key, boost::json::serialize(value));
    }
  }
}

std::string take_logfmt_value(std::string_view& rest) {
  if (!rest.starts_with('"')) {
    const std::string_view bare = rest.substr(0, rest.find(' '));
    rest.remove_prefix(bare.size());
    return std::string(bare);
  }
  std::string value;
  std::size_t at = 1;
  for (; at < rest.size() && rest[at] != '"'; ++at) {
    const bool escaped = rest[at] == '\\' && at + 1 < rest.size();
    if (escaped) ++at;
    value += escaped && rest[at] == 'n' ? '\n' : rest[at];
  }
  rest.remove_prefix(std::min(at + 1, rest.size()));
  return value;
}

}  // namespace

bool LineLabels::is_hidden(std::string_view name) const {
  return std::ranges::any_of(hidden_, [name](const auto& entry) {
    return (std::ranges::find(*entry.first, name) != entry.first->end()) != entry.second;
  });
}

std::string LineLabels::own_value(std::string_view name) const {
  if (name == "service_name") return line_.source->service;
  if (name == "service_instance_id") return line_.source->instance;
  if (name == "level" && line_.severity == Severity::kUnknown) {
    const auto parsed = parsed_.find("level_extracted");
    std::string level = field_value(name);
    if (level.empty() && parsed != parsed_.end()) level = parsed->second;
    if (!level.empty() && level.size() <= kMaxLevelBytes) return level;
  }
  if (name == "level" || name == "detected_level") return std::string(severity_name(line_.severity));
  if (name == "trace_id" && line_.trace_id.valid()) return line_.trace_id.to_hex();
  if (name == "span_id" && line_.span_id.valid()) return line_.span_id.to_hex();
  return field_value(name);
}

std::string LineLabels::field_value(std::string_view name) const {
  for (const std::vector<LogField>* fields : {&line_.fields, &line_.source->attributes}) {
    for (const LogField& field : *fields) {
      if (std::ranges::equal(field.key, name, {}, label_character)) return field.value;
    }
  }
  return {};
}

std::string LineLabels::get(std::string_view name) const {
  if (is_hidden(name)) return {};
  const auto parsed = parsed_.find(name);
  if (parsed != parsed_.end()) return parsed->second;
  std::string value = own_value(name);
  if (value.empty()) value = severity_label(name, line_.severity);
  return value;
}

std::vector<std::string> LineLabels::level_spellings(std::string_view name) const {
  if (name != "level" && name != "detected_level" && name != "severity_text") return {};
  const Severity severity = parse_severity(get(name)).value_or(Severity::kUnknown);
  if (severity == Severity::kUnknown) return {};
  std::vector<std::string> spellings{std::string(severity_name(severity))};
  if (severity == Severity::kWarning) spellings.emplace_back("warn");
  for (std::size_t i = spellings.size(); i > 0; --i) spellings.push_back(upper_case(spellings[i - 1]));
  for (const std::string& written : {field_value("level"), get("level_extracted")}) {
    if (parse_severity(written) == severity) spellings.push_back(written);
  }
  return spellings;
}

LokiLabels LineLabels::of_kind(Kind kind) const {
  LokiLabels labels;
  const auto add = [&](std::string_view name, const std::string& value) {
    if (!value.empty() && !is_hidden(name)) labels.emplace(name, value);
  };
  if (kind == Kind::kParsed) {
    for (const auto& [name, value] : parsed_) add(name, value);
  } else if (kind == Kind::kStream) {
    for (const std::string_view name : kStreamLabels) add(name, own_value(name));
  } else {
    for (const std::string_view name : {"detected_level", "trace_id", "span_id"}) add(name, own_value(name));
    for (const std::vector<LogField>* fields : {&line_.fields, &line_.source->attributes}) {
      for (const LogField& field : *fields) add(label_name_of(field.key), field.value);
    }
    for (const std::string_view name : kStreamLabels) labels.erase(std::string(name));
  }
  return labels;
}

LokiLabels LineLabels::all() const {
  LokiLabels labels = of_kind(Kind::kStream);
  labels.merge(of_kind(Kind::kMetadata));
  labels.merge(of_kind(Kind::kParsed));
  return labels;
}

void LineLabels::add_parsed(std::string_view key, std::string value) {
  if (key.empty() || parsed_.size() >= kMaxParsedLabels) return;
  std::string name = label_name_of(key);
  if (!own_value(name).empty()) name += "_extracted";
  parsed_.emplace(std::move(name), std::move(value));
}

void LineLabels::parse_json() {
  if (!line_.message.contains('{')) return;
  boost::system::error_code failed;
  const boost::json::value parsed = boost::json::parse(line_.message, failed);
  if (!parsed.is_object()) return;
  for_each_json_scalar(parsed.get_object(), "",
                       [this](const std::string& key, std::string value) { add_parsed(key, std::move(value)); });
}

void LineLabels::parse_logfmt() {
  std::string_view rest = line_.message;
  while (!rest.empty()) {
    const std::string_view key = rest.substr(0, rest.find_first_of("= "));
    const bool has_value = rest.substr(key.size()).starts_with('=');
    rest.remove_prefix(std::min(key.size() + 1, rest.size()));
    if (has_value) add_parsed(key, take_logfmt_value(rest));
  }
}

}  // namespace skerry::platform::collector
