// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/log_pipeline.h"

#include <re2/re2.h>

#include <algorithm>

#include "platform/collector/logs/log_time.h"

namespace skerry::platform::collector {
namespace {

bool compares(double left, std::string_view comparison, double right) {
  if (comparison == "!=") return left != right;
  if (left == right) return comparison.contains('=');
  return comparison.starts_with(left < right ? '<' : '>');
}

// Grafana writes several values of a variable as "a|b".
std::vector<std::string> literal_alternatives(const Matcher& matcher) {
  const std::string& value = matcher.value();
  if (matcher.type() == Matcher::Type::kEqual) return {value};
  std::vector<std::string> alternatives;
  if (matcher.type() != Matcher::Type::kRegex || value.find_first_of("\\.+*?()[]{}^$") != std::string::npos) {
    return alternatives;
  }
  for (std::size_t start = 0, end = 0; end != std::string::npos; start = end + 1) {
    end = value.find('|', start);
    alternatives.push_back(value.substr(start, end - start));
  }
  return alternatives;
}

// A level matches if any of its spellings does, and differs only if all do.
bool label_matches(const Matcher& matcher, const LineLabels& labels) {
  const bool is_positive = matcher.type() == Matcher::Type::kEqual || matcher.type() == Matcher::Type::kRegex;
  const auto is_hit = [&](const std::string& value) { return matcher.matches(value) == is_positive; };
  if (is_hit(labels.get(matcher.name()))) return is_positive;
  std::vector<std::string> spellings = labels.level_spellings(matcher.name());
  // The store does not keep the sender's own word, such as "Information".
  if (matcher.name() == "severity_text" && !spellings.empty() &&
      parse_severity(matcher.value()) == parse_severity(spellings.front())) {
    spellings.push_back(matcher.value());
  }
  return std::ranges::any_of(spellings, is_hit) == is_positive;
}

void narrow_query(LogQuery& query, const LabelCondition& condition) {
  if (condition.kind == LabelCondition::Kind::kAll) {
    for (const LabelCondition& operand : condition.operands) narrow_query(query, operand);
  }
  if (condition.kind != LabelCondition::Kind::kMatcher) return;
  const std::string& name = condition.matcher->name();
  const std::string& value = condition.matcher->value();
  if (name == "service_name" && query.services.empty()) query.services = literal_alternatives(*condition.matcher);
  if (condition.matcher->type() != Matcher::Type::kEqual || value.empty()) return;
  if (name == "service_instance_id") {
    query.instance = value;
  } else if (name == "level" || name == "detected_level") {
    query.min_severity = parse_severity(value).value_or(Severity::kUnknown);
  } else if (name == "trace_id") {
    query.trace_id = telemetry::TraceId::from_hex(value).value_or(telemetry::TraceId());
  } else if (!name.contains('_')) {
    query.fields.emplace_back(name, value);
  } else if (name != "service_name" && name != "span_id" && !name.starts_with("severity_")) {
    // An underscore may stand for another character of the key, so the filter is asked for the value alone.
    query.indexed_texts.push_back(value);
  }
}

}  // namespace

bool LabelCondition::holds(const LineLabels& labels) const {
  const auto operand_holds = [&labels](const LabelCondition& operand) { return operand.holds(labels); };
  switch (kind) {
    case Kind::kMatcher:
      return label_matches(*matcher, labels);
    case Kind::kNumber: {
      const std::optional<double> value = parse_log_number(labels.get(name));
      return value && compares(*value, comparison, number);
    }
    case Kind::kDuration: {
      const std::optional<std::int64_t> value = parse_log_duration(labels.get(name));
      return value && compares(static_cast<double>(*value), comparison, number);
    }
    case Kind::kAll:
      return std::ranges::all_of(operands, operand_holds);
    case Kind::kAny:
      return std::ranges::any_of(operands, operand_holds);
  }
  return false;
}

bool LogPipeline::run(const LogLine& line, LineLabels& labels) const {
  const auto contains = [&line](const std::string& text) { return line.message.contains(text); };
  const auto matches = [&line](const auto& expression) { return RE2::PartialMatch(line.message, *expression); };
  for (const LogStage& stage : stages) {
    switch (stage.kind) {
      case LogStage::Kind::kContains:
        if (std::ranges::any_of(stage.texts, contains) == stage.negated) return false;
        break;
      case LogStage::Kind::kRegex:
        if (std::ranges::any_of(stage.expressions, matches) == stage.negated) return false;
        break;
      case LogStage::Kind::kCondition:
        if (!stage.condition.holds(labels)) return false;
        break;
      case LogStage::Kind::kJson:
        labels.parse_json();
        break;
      case LogStage::Kind::kLogfmt:
        labels.parse_logfmt();
        break;
      case LogStage::Kind::kDrop:
      case LogStage::Kind::kKeep:
        labels.hide(stage.texts, stage.kind == LogStage::Kind::kKeep);
    }
  }
  return true;
}

LogQuery LogPipeline::candidates(std::int64_t from, std::int64_t to) const {
  LogQuery query{.from = from, .to = to};
  // After a parser, a label may come from the message, which the indexes know only as text.
  bool parsed = false;
  for (const LogStage& stage : stages) {
    parsed = parsed || stage.kind == LogStage::Kind::kJson || stage.kind == LogStage::Kind::kLogfmt;
    if (stage.kind == LogStage::Kind::kCondition && !parsed) narrow_query(query, stage.condition);
    if (stage.kind == LogStage::Kind::kContains && !stage.negated && stage.texts.size() == 1) {
      query.indexed_texts.push_back(stage.texts.front());
    }
  }
  return query;
}

LogQuery LogPipeline::selection(std::int64_t from, std::int64_t to) const {
  LogQuery query = candidates(from, to);
  query.accept = [this](const LogLine& line) {
    LineLabels labels(line);
    return run(line, labels);
  };
  return query;
}

}  // namespace skerry::platform::collector
