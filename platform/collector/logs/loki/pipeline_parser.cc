// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/pipeline_parser.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <utility>

#include "platform/collector/metrics/regex_groups.h"

namespace skerry::platform::collector {
namespace {

constexpr std::array<std::pair<std::string_view, Matcher::Type>, 4> kMatcherOperators{{{"=~", Matcher::Type::kRegex},
                                                                                       {"!~", Matcher::Type::kNotRegex},
                                                                                       {"!=", Matcher::Type::kNotEqual},
                                                                                       {"=", Matcher::Type::kEqual}}};
constexpr std::int64_t kMaxLineRegexBytes = 1024 * 1024;

LabelCondition read_comparison(LogqlScanner& in, std::string name) {
  LabelCondition condition{.kind = LabelCondition::Kind::kMatcher, .name = std::move(name)};
  for (const auto& [token, type] : kMatcherOperators) {
    if (LogqlScanner ahead = in; !ahead.take(token) || !ahead.at_string()) continue;
    in.take(token);
    condition.matcher = in.accept(Matcher::make(type, condition.name, in.string()));
    if (type == Matcher::Type::kRegex || type == Matcher::Type::kNotRegex) in.count_node();
    return condition;
  }
  for (const std::string_view token : {"==", "!=", "<=", ">=", "<", ">", "="}) {
    if (condition.comparison.empty() && in.take(token)) condition.comparison = token;
  }
  if (condition.comparison.empty()) in.refuse("expected an operator and a quoted string or a number");
  const double sign = in.take("-") ? -1 : 1;
  for (const auto kind :
       {LabelCondition::Kind::kNumber, LabelCondition::Kind::kDuration, LabelCondition::Kind::kBytes}) {
    const std::optional<double> value = parse_label_value(kind, in.peek_word());
    if (!value) continue;
    in.take(in.peek_word());
    condition.kind = kind;
    condition.number = sign * *value;
    return condition;
  }
  in.refuse("expected a quoted string, a number, a duration such as 250ms or a size such as 1KB");
  return condition;
}

LabelCondition read_disjunction(LogqlScanner& in);

LabelCondition read_conjunction(LogqlScanner& in) {
  LabelCondition all;
  do {
    const bool nested = in.take("(");
    if (nested) in.count_node();
    all.operands.push_back(nested ? read_disjunction(in) : read_comparison(in, in.word("a label name")));
    if (nested) in.expect(")");
  } while (in.take_word("and") || in.take(",") || (!in.peek_word().empty() && in.peek_keyword() != "or"));
  return all;
}

LabelCondition read_disjunction(LogqlScanner& in) {
  LabelCondition any{.kind = LabelCondition::Kind::kAny};
  do {
    any.operands.push_back(read_conjunction(in));
  } while (in.take_word("or"));
  return any.operands.size() == 1 ? std::move(any.operands.front()) : std::move(any);
}

std::shared_ptr<const RE2> compile_line_regex(LogqlScanner& in, const std::string& text) {
  in.count_node();
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMaxLineRegexBytes);
  auto regex = std::make_shared<const RE2>(in_re2_syntax(text), options);
  if (!regex->ok()) in.refuse("invalid regular expression: " + regex->error());
  return regex;
}

/// `token` is one of |=, !=, |~, !~, |> and !>.
LogStage read_line_filter(LogqlScanner& in, std::string_view token) {
  LogStage stage{.kind = token[1] == '=' ? LogStage::Kind::kContains : LogStage::Kind::kRegex,
                 .negated = token[0] == '!',
                 .searches_fields = token[1] != '>'};
  do {
    std::string& text = stage.texts.emplace_back(in.string());
    if (token[1] == '>') text = in.accept(LinePattern::parse(text)).value_or(LinePattern()).to_regex();
    if (token[1] != '=') stage.expressions.push_back(compile_line_regex(in, text));
  } while (in.take_word("or"));
  return stage;
}

LogStage read_field_parser(LogqlScanner& in, LogStage::Kind kind) {
  LogStage stage{.kind = kind};
  while (kind == LogStage::Kind::kLogfmt && in.peek("--")) {
    if (in.take("--strict")) {
      stage.parser.strict = true;
    } else if (!in.take("--keep-empty")) {
      in.refuse("expected --strict or --keep-empty");
    }
  }
  if (in.peek_word().empty()) return stage;
  do {
    in.count_node();
    WantedField& field = stage.fields.emplace_back(WantedField{in.word("a label name"), ""});
    field.source = in.take("=") ? in.string() : field.label;
    if (kind == LogStage::Kind::kJson) field.source = in.accept(json_pointer_of(field.source)).value_or("");
  } while (in.take(","));
  return stage;
}

LogStage read_label_selection(LogqlScanner& in, LogStage::Kind kind) {
  LogStage stage{.kind = kind};
  do {
    std::string name = in.word("a label name");
    const bool has_value = in.peek("=") || in.peek("!=") || in.peek("!~");
    if (!has_value || kind == LogStage::Kind::kKeep) stage.texts.push_back(name);
    if (has_value) stage.condition.operands.push_back(read_comparison(in, std::move(name)));
  } while (in.take(","));
  return stage;
}

std::optional<LineTemplate> read_line_template(LogqlScanner& in) {
  in.count_node();
  return in.accept(LineTemplate::parse(in.string()));
}

LogStage read_label_formats(LogqlScanner& in) {
  LogStage stage{.kind = LogStage::Kind::kLabelFormat};
  do {
    LabelFormat one{in.word("a label name")};
    if (std::ranges::count(stage.formats, one.label, &LabelFormat::label) > 0) in.refuse("this label is set twice");
    in.expect("=");
    if (in.at_string()) {
      one.format = read_line_template(in);
    } else {
      in.count_node();
      one.source = in.word("a quoted template or a label name");
    }
    stage.formats.push_back(std::move(one));
  } while (in.take(","));
  return stage;
}

LogStage read_named_stage(LogqlScanner& in) {
  using Kind = LogStage::Kind;
  // A label may have the name of a stage.
  LogqlScanner ahead = in;
  ahead.take(ahead.peek_word());
  if (ahead.peek("=") || ahead.peek("<") || ahead.peek(">"))
    return {.kind = Kind::kCondition, .condition = read_disjunction(in)};
  if (in.take_word("json")) return read_field_parser(in, Kind::kJson);
  if (in.take_word("logfmt")) return read_field_parser(in, Kind::kLogfmt);
  if (in.take_word("drop")) return read_label_selection(in, Kind::kDrop);
  if (in.take_word("keep")) return read_label_selection(in, Kind::kKeep);
  if (in.take_word("label_format")) return read_label_formats(in);
  if (in.take_word("line_format"))
    return {.kind = Kind::kLineFormat, .formats = {{.label = "", .format = read_line_template(in)}}};
  if (in.take_word("decolorize")) return {.kind = Kind::kDecolorize};
  if (in.take_word("pattern")) {
    in.count_node();
    LinePattern pattern = in.accept(LinePattern::parse(in.string())).value_or(LinePattern());
    if (std::ranges::all_of(pattern.captures, [](const auto& capture) { return capture.name == "_"; })) {
      in.refuse("the pattern needs a named capture such as <status>");
    }
    return {.kind = Kind::kPattern, .pattern = std::move(pattern)};
  }
  if (in.take_word("regexp")) {
    const std::shared_ptr<const RE2> regex = compile_line_regex(in, in.string());
    if (regex->NamedCapturingGroups().empty()) in.refuse("the expression needs a named group such as (?P<status>\\d+)");
    return {.kind = Kind::kRegexp, .expressions = {regex}};
  }
  if (in.peek_keyword() == "unpack") in.refuse("'unpack' is not supported; use json and line_format");
  return {.kind = Kind::kCondition, .condition = read_disjunction(in)};
}

}  // namespace

LogPipeline read_stream_selector(LogqlScanner& in) {
  LogStage stage{.kind = LogStage::Kind::kCondition};
  in.expect("{");
  while (!in.at_end() && !in.peek("}")) {
    stage.condition.operands.push_back(read_comparison(in, in.word("a label name")));
    if (!in.take(",")) break;
  }
  in.expect("}");
  return {{std::move(stage)}};
}

bool read_log_stages(LogqlScanner& in, LogPipeline& pipeline) {
  constexpr std::array<std::string_view, 6> kLineFilters{"|=", "!=", "|~", "!~", "|>", "!>"};
  for (;;) {
    const auto* filter = std::ranges::find_if(kLineFilters, [&](std::string_view token) { return in.take(token); });
    if (filter != kLineFilters.end()) {
      pipeline.stages.push_back(read_line_filter(in, *filter));
    } else if (!in.take("|")) {
      return false;
    } else if (in.take_word("unwrap")) {
      return true;
    } else {
      pipeline.stages.push_back(read_named_stage(in));
    }
  }
}

}  // namespace skerry::platform::collector
