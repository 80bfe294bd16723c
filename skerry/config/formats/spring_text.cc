// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/spring_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <optional>
#include <vector>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/formats/properties.h"
#include "skerry/config/formats/toml.h"
#include "skerry/config/internal/yaml_dialect.h"
#include "skerry/config/yaml.h"

namespace skerry::config::internal {
namespace {

constexpr std::size_t kMaxSections = 256;

std::string java_double(double number) {
  const bool is_plain = number == 0 || (std::abs(number) >= 1e-3 && std::abs(number) < 1e7);
  std::array<char, 32> buffer{};
  const std::chars_format format = is_plain ? std::chars_format::fixed : std::chars_format::scientific;
  std::string_view rest(buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(), number, format).ptr);
  std::string text(take_until(rest, 'e'));
  if (!text.contains('.')) text += ".0";
  return is_plain ? text : fmt::format("{}E{}", text, parse_number(trim_start(rest, "+")).value_or(0));
}

std::optional<std::string> yaml11_number(std::string_view text) {
  if (text.contains(':')) {
    if (text.starts_with('0') || text.ends_with(':')) return std::nullopt;
    std::optional<std::uint32_t> sum = parse_number<std::uint32_t>(take_until(text, ':'));
    while (sum && !text.empty()) {
      const std::string_view place = take_until(text, ':');
      const unsigned value = parse_number<unsigned>(place).value_or(60);
      if (place.size() > 2 || value >= 60) return std::nullopt;
      sum = *sum * 60 + value;
    }
    return sum ? std::optional(std::to_string(*sum)) : std::nullopt;
  }
  const int base = text.starts_with("0x") ? 16 : text.starts_with("0b") ? 2 : text.starts_with('0') ? 8 : 10;
  const std::string_view digits = text.substr(base == 16 || base == 2 ? 2 : 0);
  std::uint64_t whole = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), whole, base);
  if (error == std::errc() && end == digits.data() + digits.size()) return std::to_string(whole);
  if (text.find_first_of(".eE") == std::string_view::npos) return std::nullopt;
  return parse_number<double>(text).transform(java_double);
}

// SnakeYAML gives a scalar its type by YAML 1.1, and Spring prints that again for a string: 1.10 becomes "1.1".
std::string spell_as_java(std::string_view plain) {
  const std::string word = fmt::format("|{}|", plain);
  if (plain.contains('|')) return std::string(plain);
  if (std::string_view("|yes|Yes|YES|on|On|ON|True|TRUE|").contains(word)) return "true";
  if (std::string_view("|no|No|NO|off|Off|OFF|False|FALSE|").contains(word)) return "false";
  std::string digits(plain.substr(plain.starts_with('-') || plain.starts_with('+') ? 1 : 0));
  if (digits.find_first_of("0123456789.") != 0) return std::string(plain);
  std::erase(digits, '_');
  const std::optional<std::string> number = yaml11_number(digits);
  if (!number) return std::string(plain);
  return plain.starts_with('-') && *number != "0" ? '-' + *number : *number;
}

// Each key repeats those above it, so a small tree can be large when it is flat.
void flatten_into(const boost::json::value& value, const std::string& key, boost::json::object& flat,
                  std::size_t& bytes) {
  bytes += key.size();
  if (value.is_object()) {
    for (const auto& member : value.get_object()) {
      if (bytes > kMaxYamlBytes) return;
      const std::string_view name = member.key();
      flatten_into(member.value(), fmt::format("{}{}{}", key, key.empty() || name.starts_with('[') ? "" : ".", name),
                   flat, bytes);
    }
  } else if (value.is_array() && !value.get_array().empty()) {
    for (std::size_t i = 0; i < value.get_array().size() && bytes <= kMaxYamlBytes; ++i) {
      flatten_into(value.get_array()[i], fmt::format("{}[{}]", key, i), flat, bytes);
    }
  } else if (value.is_string()) {
    flat[key] = value;
  } else if (value.is_double()) {
    flat[key] = java_double(value.get_double());
  } else {
    flat[key] = value.is_null() || value.is_array() ? std::string() : json_text(value);
  }
}

// Each section starts with as many line breaks as precede it, so that errors name the lines of the whole text.
std::vector<std::string> split_sections(const Document& document) {
  std::vector<std::string> sections(1);
  std::string_view previous;
  std::size_t lines = 0;
  for (std::string_view rest = document.text; !rest.empty() && sections.size() <= kMaxSections; ++lines) {
    const std::string_view line = take_until(rest, '\n');
    const std::string_view mark = trim_end(line, " \t");
    const bool is_yaml_mark = document.format == Format::kYaml && (mark == "---" || line.starts_with("--- "));
    const bool is_comment_mark = document.format == Format::kProperties && (mark == "#---" || mark == "!---") &&
                                 !trim(previous).starts_with(mark[0]) && !rest.starts_with(mark[0]);
    if (is_yaml_mark || is_comment_mark) sections.emplace_back(lines, '\n');
    sections.back().append(line).append(!rest.empty() || document.text.ends_with('\n') ? "\n" : "");
    previous = line;
  }
  return sections;
}

}  // namespace

bool has_spring_mark(const Document& document) {
  if (document.format != Format::kYaml && document.format != Format::kProperties) return false;
  for (std::string_view rest = document.text; !rest.empty();) {
    std::string line = lower_case(trim(take_until(rest, '\n')));
    std::erase(line, ' ');
    if (line == "#skerry:spring") return true;
    if (!line.empty() && !line.starts_with('#') && line != "---") break;
  }
  return false;
}

Result<boost::json::object> flatten(const boost::json::value& tree) {
  boost::json::object flat;
  std::size_t bytes = 0;
  flatten_into(tree, "", flat, bytes);
  if (bytes > kMaxYamlBytes) return fail(Error::invalid_argument("the document has too many keys; split it"));
  return flat;
}

std::string spring_form_of(boost::json::array sections) {
  boost::json::value form;
  form.emplace_object()[kSpringField] = std::move(sections);
  return json_text(form);
}

Result<std::string> spring_form(const Document& document) {
  const std::vector<std::string> texts = split_sections(document);
  if (texts.size() > kMaxSections) return fail(Error::invalid_argument("more than {} sections", kMaxSections));
  boost::json::array sections;
  std::size_t bytes = 0;
  for (const std::string& text : texts) {
    const Result<boost::json::value> tree = document.format == Format::kYaml   ? parse_yaml_dialect(text, spell_as_java)
                                            : document.format == Format::kJson ? parse_json_value(text)
                                            : document.format == Format::kToml ? parse_toml(text)
                                                                               : parse_flat_properties(text);
    if (!tree) return fail(tree.error());
    if (tree->is_null()) continue;
    if (!tree->is_object()) return fail(Error::invalid_argument("expected fields such as `name: value`"));
    Result<boost::json::object> flat = flatten(*tree);
    if (!flat) return fail(flat.error());
    bytes += json_text(sections.emplace_back(*std::move(flat))).size();
    if (bytes > kMaxDocumentBytes) {
      return fail(Error::invalid_argument("the properties have more than {} bytes; split them", kMaxDocumentBytes));
    }
  }
  return spring_form_of(std::move(sections));
}

const boost::json::array* spring_sections(const boost::json::value& served) {
  const boost::json::value* found = served.is_object() ? served.get_object().if_contains(kSpringField) : nullptr;
  if (found == nullptr || !found->is_array()) return nullptr;
  for (const boost::json::value& section : found->get_array()) {
    if (!section.is_object()) return nullptr;
    for (const auto& property : section.get_object()) {
      if (!property.value().is_string()) return nullptr;
    }
  }
  return &found->get_array();
}

}  // namespace skerry::config::internal
