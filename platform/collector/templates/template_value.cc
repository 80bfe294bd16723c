// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/templates/template_value.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <optional>
#include <utility>

#include "platform/collector/templates/template_time.h"
#include "skerry/base/encoding.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

constexpr int kMaxVerbWidth = 1000;

struct Verb {
  std::string flags;
  int width = 0;
  std::optional<int> precision;
  char letter = 'v';
};

std::size_t character_bytes(std::string_view text) { return std::max<std::size_t>(1, utf8_sequence_bytes(text)); }

std::string padded(const Verb& verb, std::string text) {
  std::size_t missing = verb.width;
  for (std::size_t at = 0; at < text.size() && missing > 0; --missing) {
    at += character_bytes(std::string_view(text).substr(at));
  }
  if (verb.flags.contains('-')) return text.append(missing, ' ');
  if (!verb.flags.contains('0')) return text.insert(0, missing, ' ');
  return text.insert(text.starts_with('-') || text.starts_with('+') ? 1 : 0, missing, '0');
}

std::string with_sign(const Verb& verb, std::string digits) {
  if (digits.starts_with('-') || digits.starts_with('+')) return digits;
  if (verb.flags.contains('+') && verb.letter != 'v') return "+" + digits;
  return verb.flags.contains(' ') ? " " + digits : digits;
}

// Go's %g without a precision: the fewest digits that identify the number, with an exponent from a million on.
std::string shortest_float(double number) {
  const bool fixed = number == 0 || (std::abs(number) >= 1e-4 && std::abs(number) < 1e6);
  std::array<char, 32> digits{};
  char* end = std::to_chars(digits.data(), digits.data() + digits.size(), number,
                            fixed ? std::chars_format::fixed : std::chars_format::scientific)
                  .ptr;
  return {digits.data(), end};
}

std::optional<std::string> float_text(const Verb& verb, double number) {
  if (!std::string_view("vgGeEfF").contains(verb.letter)) return std::nullopt;
  if (std::isnan(number)) return with_sign(verb, "NaN");
  if (std::isinf(number)) return number > 0 ? "+Inf" : "-Inf";
  const int precision = verb.precision.value_or(6);
  std::string digits;
  if (verb.letter == 'f' || verb.letter == 'F') {
    digits = fmt::format("{:.{}f}", number, precision);
  } else if (verb.letter == 'e' || verb.letter == 'E') {
    digits = fmt::format("{:.{}e}", number, precision);
  } else {
    digits = verb.precision ? fmt::format("{:.{}g}", number, precision) : shortest_float(number);
  }
  if (verb.letter == 'E' || verb.letter == 'G') std::ranges::replace(digits, 'e', 'E');
  return with_sign(verb, std::move(digits));
}

std::optional<std::string> integer_text(const Verb& verb, std::int64_t number) {
  const char letter = verb.letter == 'v' ? 'd' : verb.letter;
  if (!std::string_view("dboxX").contains(letter)) return std::nullopt;
  const int digits = std::max(1, verb.precision.value_or(0) + (number < 0 ? 1 : 0));
  return with_sign(verb, fmt::format(fmt::runtime(fmt::format("{{:0{}{}}}", digits, letter)), number));
}

std::optional<std::string> string_text(const Verb& verb, std::string_view text) {
  if (verb.precision) {
    std::size_t end = 0;
    for (int i = 0; i < *verb.precision && end < text.size(); ++i) end += character_bytes(text.substr(end));
    text = text.substr(0, end);
  }
  if (verb.letter == 'v' || verb.letter == 's') return std::string(text);
  if (verb.letter == 'x') return hex_encode(text);
  if (verb.letter != 'q') return std::nullopt;
  std::string quoted;
  append_json_string(quoted, text);
  return quoted;
}

std::string apply_verb(const Verb& verb, const TemplateValue& value);

// Applies the verb to each element.
std::optional<std::string> container_text(const Verb& verb, const TemplateValue& value) {
  std::vector<std::string> parts;
  if (const auto* map = value.as<TemplateValue::Map>()) {
    for (const Label& label : **map) {
      parts.push_back(apply_verb(verb, {label.name}) + ":" + apply_verb(verb, {label.value}));
    }
    return fmt::format("map[{}]", fmt::join(parts, " "));
  }
  if (const auto* list = value.as<TemplateValue::List>()) {
    for (const TemplateValue& element : **list) parts.push_back(apply_verb(verb, element));
    return fmt::format("[{}]", fmt::join(parts, " "));
  }
  const auto* record = value.as<TemplateValue::Record>();
  if (record == nullptr) return std::nullopt;
  for (const auto& field : **record) parts.push_back(apply_verb(verb, field.second));
  return fmt::format("{{{}}}", fmt::join(parts, " "));
}

std::string apply_verb(const Verb& verb, const TemplateValue& value) {
  if (verb.letter == 'T') return padded(verb, std::string(type_name(value)));
  if (std::optional<std::string> container = container_text(verb, value)) return *std::move(container);
  std::optional<std::string> text;
  if (const auto* real = value.as<double>()) {
    text = float_text(verb, *real);
  } else if (const auto* integer = value.as<std::int64_t>()) {
    text = integer_text(verb, *integer);
  } else if (const auto* string = value.as<std::string>()) {
    text = string_text(verb, *string);
  } else if (const auto* time = value.as<TemplateTime>()) {
    text = string_text(verb, go_time_text(*time));
  } else if (const auto* duration = value.as<std::chrono::nanoseconds>()) {
    text = string_text(verb, go_duration_text(*duration));
  } else if (const auto* flag = value.as<bool>()) {
    if (verb.letter == 'v' || verb.letter == 't') text = *flag ? "true" : "false";
  } else {
    return verb.letter == 'v' ? "<nil>" : fmt::format("%!{}(<nil>)", verb.letter);
  }
  if (text) return padded(verb, *std::move(text));
  Verb plain = verb;
  plain.letter = 'v';
  return fmt::format("%!{}({}={})", verb.letter, type_name(value), apply_verb(plain, value));
}

int take_verb_number(std::string_view& format) {
  int number = 0;
  for (; !format.empty() && format[0] >= '0' && format[0] <= '9'; format.remove_prefix(1)) {
    number = std::min(kMaxVerbWidth, number * 10 + (format[0] - '0'));
  }
  return number;
}

// Reads what follows a percent sign.
std::optional<Verb> take_verb(std::string_view& format) {
  Verb verb;
  verb.flags = format.substr(0, format.find_first_not_of("+-# 0"));
  format.remove_prefix(verb.flags.size());
  verb.width = take_verb_number(format);
  if (format.starts_with('.')) {
    format.remove_prefix(1);
    verb.precision = take_verb_number(format);
  }
  if (format.empty()) return std::nullopt;
  verb.letter = format[0];
  format.remove_prefix(1);
  return verb;
}

}  // namespace

TemplateValue map_value(Labels labels) { return {std::make_shared<const Labels>(std::move(labels))}; }

TemplateValue list_value(std::vector<TemplateValue> elements) {
  return {std::make_shared<const std::vector<TemplateValue>>(std::move(elements))};
}

TemplateValue record_value(std::map<std::string, TemplateValue, std::less<>> fields) {
  return {std::make_shared<TemplateValue::Record::element_type>(std::move(fields))};
}

TemplateValue sample_value(Labels labels, double value) {
  return record_value({{"Labels", map_value(std::move(labels))}, {"Value", TemplateValue{value}}});
}

bool is_true(const TemplateValue& value) {
  if (const auto* flag = value.as<bool>()) return *flag;
  if (const auto* integer = value.as<std::int64_t>()) return *integer != 0;
  if (const auto* real = value.as<double>()) return *real != 0;
  if (const auto* text = value.as<std::string>()) return !text->empty();
  if (const auto* map = value.as<TemplateValue::Map>()) return !(*map)->empty();
  if (const auto* list = value.as<TemplateValue::List>()) return !(*list)->empty();
  if (const auto* duration = value.as<std::chrono::nanoseconds>()) return duration->count() != 0;
  return value.as<std::monostate>() == nullptr;
}

std::string_view type_name(const TemplateValue& value) {
  constexpr std::array<std::string_view, 10> kNames{"nil",  "bool",   "int",  "float64", "string", "map[string]string",
                                                    "list", "struct", "time", "duration"};
  return kNames[value.data.index()];
}

std::string value_text(const TemplateValue& value) { return apply_verb({}, value); }

std::string go_sprintf(std::string_view format, std::span<const TemplateValue> arguments, std::size_t max_bytes) {
  std::string text;
  for (std::size_t percent = format.find('%'); percent != std::string_view::npos; percent = format.find('%')) {
    if (text.size() > max_bytes) return text;
    text += format.substr(0, percent);
    format.remove_prefix(percent + 1);
    const std::optional<Verb> verb = take_verb(format);
    if (!verb) {
      text += "%!(NOVERB)";
    } else if (verb->letter == '%') {
      text += '%';
    } else if (arguments.empty()) {
      text += fmt::format("%!{}(MISSING)", verb->letter);
    } else {
      text += apply_verb(*verb, arguments.front());
      arguments = arguments.subspan(1);
    }
  }
  text += format;
  if (arguments.empty()) return text;
  for (std::size_t i = 0; i < arguments.size() && text.size() <= max_bytes; ++i) {
    text += fmt::format("{}{}={}", i == 0 ? "%!(EXTRA " : ", ", type_name(arguments[i]), value_text(arguments[i]));
  }
  return text + ")";
}

}  // namespace skerry::platform::collector
