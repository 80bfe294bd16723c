// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/log_pipeline.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <utility>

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

void select_labels(const LogStage& stage, LineLabels& labels) {
  const bool keeps = stage.kind == LogStage::Kind::kKeep;
  std::map<std::string, bool> matched;
  for (const LabelCondition& one : stage.condition.operands) matched[one.name] |= one.holds(labels);
  labels.hide(stage.texts, keeps);
  for (const auto& [name, holds] : matched) {
    if (holds != keeps) labels.set(name, "");
  }
}

// All templates of a stage see the labels from before it.
void apply_formats(const LogStage& stage, const LogLine& line, LineLabels& labels) {
  std::vector<Result<std::string>> values;
  for (const LabelFormat& one : stage.formats) {
    values.push_back(one.format ? one.format->expand(line, labels) : labels.get(one.source));
  }
  for (std::size_t i = 0; i < values.size(); ++i) {
    const LabelFormat& one = stage.formats[i];
    if (!values[i]) {
      labels.set_error("TemplateFormatErr", values[i].error().message());
    } else if (one.label.empty()) {
      labels.set_message(*std::move(values[i]));
    } else if (one.format || !values[i]->empty()) {
      if (!one.format) labels.set(one.source, "");
      labels.set(one.label, *std::move(values[i]));
    }
  }
}

bool passes_line_filter(const LogStage& stage, const LogLine& line, const LineLabels& labels) {
  const auto is_hit = [&stage](const std::string& subject) {
    if (stage.kind == LogStage::Kind::kContains) {
      return std::ranges::any_of(stage.texts, [&](const std::string& text) { return subject.contains(text); });
    }
    return std::ranges::any_of(stage.expressions, [&](const auto& one) { return RE2::PartialMatch(subject, *one); });
  };
  const bool found = is_hit(labels.message()) || (stage.searches_fields && labels.stands_for_json() &&
                                                  std::ranges::any_of(line.fields, is_hit, &LogField::value));
  return found != stage.negated;
}

// The members of a printed line are labels already. Its message may be JSON in turn.
void parse_json_line(const LogStage& stage, const LogLine& line, LineLabels& labels) {
  const bool is_parsed = extract_json(labels, stage.fields);
  if (!labels.stands_for_json()) {
    if (!is_parsed) labels.set_error("JSONParserErr", "the line is not a JSON object");
    return;
  }
  if (stage.fields.empty() && !is_parsed) labels.name_message();
  for (const WantedField& field : stage.fields) {
    std::string value = printed_member(line, field.source);
    if (value != labels.get(field.label)) labels.add_parsed(field.label, std::move(value));
  }
}

void remove_colours(LineLabels& labels) {
  static const RE2 kControlSequence(R"(\x1b\[[0-?]*[ -/]*[@-~])");
  std::string message = labels.message();
  if (RE2::GlobalReplace(&message, kControlSequence, "") > 0) labels.set_message(std::move(message));
}

}  // namespace

std::optional<double> parse_label_value(LabelCondition::Kind kind, std::string_view text) {
  if (kind == LabelCondition::Kind::kBytes) return parse_log_bytes(text);
  if (kind != LabelCondition::Kind::kDuration) return parse_log_number(text);
  const std::optional<std::int64_t> ticks = parse_log_duration(text);
  return ticks ? std::optional(static_cast<double>(*ticks) / kLogTicksPerSecond) : std::nullopt;
}

bool LabelCondition::holds(const LineLabels& labels) const {
  const auto operand_holds = [&labels](const LabelCondition& operand) { return operand.holds(labels); };
  switch (kind) {
    case Kind::kMatcher:
      return label_matches(*matcher, labels);
    case Kind::kNumber:
    case Kind::kDuration:
    case Kind::kBytes: {
      const std::optional<double> value = parse_label_value(kind, labels.get(name));
      return value && compares(*value, comparison, number);
    }
    case Kind::kAll:
      return std::ranges::all_of(operands, operand_holds);
    case Kind::kAny:
      return std::ranges::any_of(operands, operand_holds);
  }
  return false;
}

bool LogPipeline::run(const LogLine& line, LineLabels& labels) const {
  for (const LogStage& stage : stages) {
    switch (stage.kind) {
      case LogStage::Kind::kContains:
      case LogStage::Kind::kRegex:
        if (!passes_line_filter(stage, line, labels)) return false;
        break;
      case LogStage::Kind::kCondition:
        if (!stage.condition.holds(labels)) return false;
        break;
      case LogStage::Kind::kJson:
        parse_json_line(stage, line, labels);
        break;
      case LogStage::Kind::kLogfmt:
        if (!extract_logfmt(labels, stage.fields, stage.parser) && stage.parser.strict) {
          labels.set_error("LogfmtParserErr", "the line has a malformed pair");
        }
        break;
      case LogStage::Kind::kPattern:
        stage.pattern.extract(labels);
        break;
      case LogStage::Kind::kRegexp:
        extract_groups(labels, *stage.expressions.front());
        break;
      case LogStage::Kind::kDrop:
      case LogStage::Kind::kKeep:
        select_labels(stage, labels);
        break;
      case LogStage::Kind::kLabelFormat:
      case LogStage::Kind::kLineFormat:
        apply_formats(stage, line, labels);
        break;
      case LogStage::Kind::kDecolorize:
        remove_colours(labels);
    }
  }
  return true;
}

LogQuery LogPipeline::candidates(std::int64_t from, std::int64_t to) const {
  LogQuery query{.from = from, .to = to};
  // The indexes know the labels and the message only as they are stored.
  bool has_stored_labels = true;
  bool has_stored_message = true;
  for (const LogStage& stage : stages) {
    has_stored_labels = has_stored_labels && stage.kind <= LogStage::Kind::kCondition;
    has_stored_message = has_stored_message && stage.kind < LogStage::Kind::kLineFormat;
    if (stage.kind == LogStage::Kind::kCondition && has_stored_labels) narrow_query(query, stage.condition);
    if (stage.kind == LogStage::Kind::kContains && has_stored_message && !stage.negated && stage.texts.size() == 1) {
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
