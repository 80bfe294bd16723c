// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/line_template.h"

#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "platform/collector/logs/log_time.h"
#include "platform/collector/templates/template_expansion.h"
#include "platform/collector/templates/template_time.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {
namespace line_functions {
namespace {

using Returned = Result<TemplateValue>;
using Call = TemplateCall;

Returned text(std::string_view value) { return TemplateValue{std::string(value)}; }
Returned flag(bool value) { return TemplateValue{value}; }

// As in Loki, whatever is not a number counts as 0.
double real_of(const TemplateValue& value) {
  if (const auto* integer = value.as<std::int64_t>()) return static_cast<double>(*integer);
  if (const auto* written = value.as<std::string>()) return parse_log_number(*written).value_or(0);
  return value.as<double>() != nullptr ? *value.as<double>() : 0;
}

std::int64_t integer_of(const TemplateValue& value) {
  if (const auto* integer = value.as<std::int64_t>()) return *integer;
  if (const auto* written = value.as<std::string>()) return parse_number<std::int64_t>(*written).value_or(0);
  return std::abs(real_of(value)) < 9e18 ? static_cast<std::int64_t>(real_of(value)) : 0;
}

/// Large enough to make the result too long, and small enough to build it.
std::size_t length_of(const Call& call, std::size_t index) {
  return static_cast<std::size_t>(
      std::clamp<std::int64_t>(integer_of(call.arguments[index]), 0, kMaxFormattedLineBytes + 1));
}

template <char Operator>
Returned integer_arithmetic(const Call& call) {
  std::int64_t total = integer_of(call.arguments[0]);
  for (const TemplateValue& argument : call.arguments.subspan(1)) {
    const std::int64_t next = integer_of(argument);
    const bool divides = Operator == '/' || Operator == '%';
    if (divides && next == 0) return fail(Error::invalid_argument("division by zero"));
    if ((Operator == '+' && __builtin_add_overflow(total, next, &total)) ||
        (Operator == '-' && __builtin_sub_overflow(total, next, &total)) ||
        (Operator == '*' && __builtin_mul_overflow(total, next, &total)) || (divides && total == INT64_MIN)) {
      return fail(Error::invalid_argument("the result is out of range"));
    }
    if (divides) total = Operator == '/' ? total / next : total % next;
    if (Operator == '<' || Operator == '>') total = Operator == '<' ? std::min(total, next) : std::max(total, next);
  }
  return TemplateValue{total};
}

template <class Operator>
Returned real_arithmetic(const Call& call) {
  double total = real_of(call.arguments[0]);
  for (const TemplateValue& argument : call.arguments.subspan(1)) total = Operator()(total, real_of(argument));
  return TemplateValue{total};
}

Returned rounded(const Call& call) {
  const double scale = std::pow(10, real_of(call.arguments[1]));
  return TemplateValue{std::round(real_of(call.arguments[0]) * scale) / scale};
}

Returned truncated(const Call& call) {
  const std::int64_t count = integer_of(call.arguments[0]);
  const std::string_view whole = call.text(1);
  if (count >= 0) return text(utf8_prefix(whole, static_cast<std::size_t>(count)));
  const auto skipped = static_cast<std::size_t>(std::max<std::int64_t>(std::ssize(whole) + count, 0));
  return text(whole.substr(utf8_prefix(whole, skipped).size()));
}

Returned substring(const Call& call) {
  const std::string_view whole = call.text(2);
  const std::string_view head = integer_of(call.arguments[1]) < 0 ? whole : utf8_prefix(whole, length_of(call, 1));
  return text(head.substr(utf8_prefix(head, length_of(call, 0)).size()));
}

Returned aligned(const Call& call, bool to_left) {
  const std::string_view whole = call.text(1);
  if (integer_of(call.arguments[0]) < 0) return text(whole);
  std::vector<std::size_t> starts{0};
  while (starts.back() < whole.size()) {
    starts.push_back(starts.back() + std::max<std::size_t>(1, utf8_sequence_bytes(whole.substr(starts.back()))));
  }
  const std::size_t characters = starts.size() - 1;
  const std::size_t kept = std::min(length_of(call, 0), characters);
  const std::string padding(length_of(call, 0) - kept, ' ');
  return text(to_left ? std::string(whole.substr(0, starts[kept])) + padding
                      : padding + std::string(whole.substr(starts[characters - kept])));
}

Returned repeated(const Call& call) {
  std::string all;
  if (call.text(1).empty()) return text(all);
  for (std::size_t left = length_of(call, 0); left > 0 && all.size() <= call.max_bytes; --left) all += call.text(1);
  return text(all);
}

Returned replaced_literally(const Call& call, const std::string& pattern, const std::string& subject,
                            std::string replacement) {
  RE2::GlobalReplace(&replacement, "\\$", "$$");
  return replace_matches(pattern, subject, replacement, call);
}

Returned without_affix(const Call& call, bool is_prefix) {
  std::string_view rest = call.text(1);
  if (is_prefix && rest.starts_with(call.text(0))) rest.remove_prefix(call.text(0).size());
  if (!is_prefix && rest.ends_with(call.text(0))) rest.remove_suffix(call.text(0).size());
  return text(rest);
}

Returned url_decoded(const Call& call) {
  std::string encoded = call.text(0);
  std::ranges::replace(encoded, '+', ' ');
  const std::optional<std::string> decoded = http::percent_decode(encoded);
  return decoded ? text(*decoded) : fail(Error::invalid_argument("invalid percent-encoding"));
}

Returned base64_decoded(const Call& call) {
  const std::optional<std::string> decoded = base64_decode(call.text(0));
  return decoded ? text(*decoded) : fail(Error::invalid_argument("invalid base64"));
}

Returned size_in_bytes(const Call& call) {
  if (const std::optional<double> bytes = parse_log_bytes(call.text(0))) return TemplateValue{*bytes};
  return fail(Error::invalid_argument("expected a size such as 1KB"));
}

Returned duration_in_seconds(const Call& call) {
  if (const auto ticks = parse_log_duration(call.text(0)))
    return TemplateValue{static_cast<double>(*ticks) / kLogTicksPerSecond};
  return fail(Error::invalid_argument("expected a duration such as 250ms"));
}

constexpr TemplateFunction kFunctions[] = {
    {"__line__", "", [](const Call& call) { return text(call.environment.line); }},
    {"__timestamp__", "", [](const Call& call) -> Returned { return TemplateValue{call.environment.line_time}; }},
    {"now", "",
     [](const Call&) -> Returned { return TemplateValue{template_time(std::chrono::nanoseconds(log_clock_now()))}; }},
    {"date", "st", [](const Call& call) { return text(go_time_text(call.time(1), call.text(0))); }},
    {"unixEpoch", "t", [](const Call& call) { return text(std::to_string(call.time(0).seconds)); }},
    {"unixEpochMillis", "t",
     [](const Call& call) { return text(value_text(**call_time_method(call.arguments[0], "UnixMilli", {}))); }},
    {"lower", "s", [](const Call& call) { return text(lower_case(call.text(0))); }},
    {"upper", "s", [](const Call& call) { return text(upper_case(call.text(0))); }},
    {"ToLower", "s", [](const Call& call) { return text(lower_case(call.text(0))); }},
    {"ToUpper", "s", [](const Call& call) { return text(upper_case(call.text(0))); }},
    {"trim", "s", [](const Call& call) { return text(trim(call.text(0), " \t\r\n")); }},
    {"trimAll", "ss", [](const Call& call) { return text(trim(call.text(1), call.text(0))); }},
    {"trimPrefix", "ss", [](const Call& call) { return without_affix(call, true); }},
    {"trimSuffix", "ss", [](const Call& call) { return without_affix(call, false); }},
    {"trunc", "as", truncated},
    {"substr", "aas", substring},
    {"alignLeft", "as", [](const Call& call) { return aligned(call, true); }},
    {"alignRight", "as", [](const Call& call) { return aligned(call, false); }},
    {"repeat", "as", repeated},
    {"contains", "ss", [](const Call& call) { return flag(call.text(1).contains(call.text(0))); }},
    {"hasPrefix", "ss", [](const Call& call) { return flag(call.text(1).starts_with(call.text(0))); }},
    {"hasSuffix", "ss", [](const Call& call) { return flag(call.text(1).ends_with(call.text(0))); }},
    {"default", "aa", [](const Call& call) -> Returned { return call.arguments[is_true(call.arguments[1]) ? 1 : 0]; }},
    {"replace", "sss",
     [](const Call& call) {
       return replaced_literally(call, RE2::QuoteMeta(call.text(0)), call.text(2), call.text(1));
     }},
    {"regexReplaceAll", "sss",
     [](const Call& call) { return replace_matches(call.text(0), call.text(1), call.text(2), call); }},
    {"regexReplaceAllLiteral", "sss",
     [](const Call& call) { return replaced_literally(call, call.text(0), call.text(1), call.text(2)); }},
    {"b64enc", "s", [](const Call& call) { return text(base64_encode(call.text(0))); }},
    {"b64dec", "s", base64_decoded},
    {"urlencode", "s", [](const Call& call) { return text(url_query_escaped(call.text(0))); }},
    {"urldecode", "s", url_decoded},
    {"bytes", "s", size_in_bytes},
    {"duration", "s", duration_in_seconds},
    {"duration_seconds", "s", duration_in_seconds},
    {"int", "a", integer_arithmetic<'+'>},
    {"add", "a*", integer_arithmetic<'+'>},
    {"sub", "aa", integer_arithmetic<'-'>},
    {"mul", "a*", integer_arithmetic<'*'>},
    {"div", "aa", integer_arithmetic<'/'>},
    {"mod", "aa", integer_arithmetic<'%'>},
    {"min", "a*", integer_arithmetic<'<'>},
    {"max", "a*", integer_arithmetic<'>'>},
    {"float64", "a", real_arithmetic<std::plus<>>},
    {"addf", "a*", real_arithmetic<std::plus<>>},
    {"subf", "a*", real_arithmetic<std::minus<>>},
    {"mulf", "a*", real_arithmetic<std::multiplies<>>},
    {"divf", "a*", real_arithmetic<std::divides<>>},
    {"floor", "a", [](const Call& call) -> Returned { return TemplateValue{std::floor(real_of(call.arguments[0]))}; }},
    {"ceil", "a", [](const Call& call) -> Returned { return TemplateValue{std::ceil(real_of(call.arguments[0]))}; }},
    {"round", "aa", rounded},
};

constexpr TemplateDialect kDialect{
    .functions = kFunctions, .max_bytes = kMaxFormattedLineBytes, .max_steps = kMaxLineTemplateSteps};

}  // namespace
}  // namespace line_functions

Result<LineTemplate> LineTemplate::parse(std::string_view text) {
  Result<TemplateTree> tree = parse_template(text, line_functions::kDialect);
  if (!tree) return fail(std::move(tree).error().annotate("invalid template"));
  LineTemplate parsed;
  parsed.tree_ = std::make_shared<const TemplateTree>(*std::move(tree));
  return parsed;
}

Result<std::string> LineTemplate::expand(const LogLine& line, const LineLabels& labels) const {
  LokiLabels all = labels.all();
  for (const char* name : {"severity_number", "severity_text"}) all.emplace(name, labels.get(name));
  for (const char* name : {"msg", "message"}) {
    if (std::string message = labels.get(name); !message.empty()) all.emplace(name, std::move(message));
  }
  if (all.contains("level")) all["level"] = labels.written_level();
  std::vector<Label> sorted;
  for (auto& [name, value] : all) sorted.push_back({name, std::move(value)});
  return expand_template(*tree_, line_functions::kDialect, {map_value(Labels(std::move(sorted)))},
                         {.line = labels.message(),
                          .line_time = template_time(std::chrono::nanoseconds(line.time)),
                          .deadline = steady_now() + kMaxLineTemplateTime});
}

}  // namespace skerry::platform::collector
