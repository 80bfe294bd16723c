// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/loki/line_parsers.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>
#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxParsedNameBytes = 256;

// Returns a bracket, a string or another scalar of valid JSON, or nothing at its end.
std::string_view take_json_token(std::string_view& rest) {
  rest.remove_prefix(std::min(rest.find_first_not_of(" \t\r\n,:"), rest.size()));
  std::size_t end = 1;
  if (rest.starts_with('"')) {
    while (rest[end] != '"') end += rest[end] == '\\' ? 2 : 1;
    ++end;
  } else {
    end = std::max(end, rest.find_first_of(" \t\r\n,{}[]"));
  }
  const std::string_view token = rest.substr(0, end);
  rest.remove_prefix(token.size());
  return token;
}

// Reads the value that starts with `token` from JSON that Boost has accepted, which also limits its depth. Boost itself
// keeps the last of two equal keys.
boost::json::value read_keeping_first_keys(std::string_view token, std::string_view& rest) {
  if (token == "[") {
    boost::json::array array;
    while ((token = take_json_token(rest)) != "]") array.push_back(read_keeping_first_keys(token, rest));
    return array;
  }
  if (token != "{") return boost::json::parse(token);
  boost::json::object object;
  while ((token = take_json_token(rest)) != "}") {
    const boost::json::value key = boost::json::parse(token);
    object.emplace(key.get_string(), read_keeping_first_keys(take_json_token(rest), rest));
  }
  return object;
}

std::size_t count_json_tokens(const boost::json::value& value) {
  std::size_t count = value.is_structured() ? 2 : 1;
  if (const boost::json::array* array = value.if_array()) {
    for (const boost::json::value& element : *array) count += count_json_tokens(element);
  } else if (const boost::json::object* object = value.if_object()) {
    for (const boost::json::key_value_pair& member : *object) count += 1 + count_json_tokens(member.value());
  }
  return count;
}

// Reading again is slow, so it is done only if `parsed` lacks a part of its text.
void restore_first_keys(boost::json::value& parsed, std::string_view text) {
  std::size_t tokens = 0;
  for (std::string_view rest = text; !take_json_token(rest).empty();) ++tokens;
  if (tokens != count_json_tokens(parsed)) parsed = read_keeping_first_keys(take_json_token(text), text);
}

void add_json_members(LineLabels& labels, const boost::json::object& object, const std::string& prefix) {
  if (prefix.size() > kMaxParsedNameBytes) return;
  for (const boost::json::key_value_pair& member : object) {
    const std::string key = prefix + std::string(member.key());
    if (member.value().is_object()) {
      add_json_members(labels, member.value().get_object(), key + "_");
    } else if (!member.value().is_array()) {
      labels.add_parsed(key, json_label_value(member.value()));
    }
  }
}

/// Clears `is_valid` if the closing quote is missing.
std::string take_logfmt_value(std::string_view& rest, bool& is_valid) {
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
  if (at == rest.size()) is_valid = false;
  rest.remove_prefix(std::min(at + 1, rest.size()));
  return value;
}

}  // namespace

std::string json_label_value(const boost::json::value& value) {
  if (value.is_string()) return std::string(value.get_string());
  if (value.is_double()) return fmt::format("{}", value.get_double());
  return value.is_null() ? "" : boost::json::serialize(value);
}

Result<std::string> json_pointer_of(std::string_view path) {
  static const RE2 kStep(R"re(\.?([^.\[\]"\s]+)|\[(\d+)\]|\.?\["([^"]*)"\])re");
  std::string pointer;
  re2::StringPiece rest(path.data(), path.size());
  do {
    std::string name;
    std::string index;
    std::string quoted;
    if (!RE2::Consume(&rest, kStep, &name, &index, &quoted)) {
      return fail(Error::invalid_argument(R"(expected a path such as request.headers["User-Agent"] or items[0])"));
    }
    pointer += '/';
    for (const char character : name.append(index).append(quoted)) {
      pointer += character == '~' ? "~0" : character == '/' ? "~1" : std::string(1, character);
    }
  } while (!rest.empty());
  return pointer;
}

bool extract_json(LineLabels& labels, std::span<const WantedField> wanted) {
  if (labels.message().find_first_of("{[") == std::string::npos) return false;
  boost::system::error_code failed;
  boost::json::value parsed = boost::json::parse(labels.message(), failed);
  if (failed || (wanted.empty() && !parsed.is_object())) return false;
  restore_first_keys(parsed, labels.message());
  if (wanted.empty()) add_json_members(labels, parsed.get_object(), "");
  for (const WantedField& field : wanted) {
    if (const boost::json::value* found = parsed.find_pointer(field.source, failed)) {
      labels.add_parsed(field.label, json_label_value(*found));
    }
  }
  return true;
}

bool extract_logfmt(LineLabels& labels, std::span<const WantedField> wanted, ParserOptions options) {
  bool is_valid = true;
  for (std::string_view rest = labels.message(); !rest.empty();) {
    const std::string_view key = rest.substr(0, rest.find_first_of("= "));
    const bool has_value = rest.substr(key.size()).starts_with('=');
    rest.remove_prefix(std::min(key.size() + 1, rest.size()));
    const bool is_bare = !rest.starts_with('"');
    std::string value = has_value ? take_logfmt_value(rest, is_valid) : "";
    // Loki also ends a value at a tab or a line break.
    const std::string_view word = std::string_view(value).substr(0, value.find_first_of("\t\r\n"));
    if (is_bare && word.find_first_of("=\"") != std::string_view::npos) is_valid = false;
    if (key.contains('"') || (has_value && key.empty())) is_valid = false;
    if (options.strict && !is_valid) break;
    for (const WantedField& field : wanted) {
      if (field.source == key) labels.add_parsed(field.label, value);
    }
    if (wanted.empty()) labels.add_parsed(key, std::move(value));
  }
  return is_valid;
}

void extract_groups(LineLabels& labels, const re2::RE2& regex) {
  const int count = regex.NumberOfCapturingGroups() + 1;
  std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
  if (!regex.Match(labels.message(), 0, labels.message().size(), RE2::UNANCHORED, groups.data(), count)) return;
  for (const auto& [name, index] : regex.NamedCapturingGroups()) {
    labels.add_parsed(name, std::string(groups[static_cast<std::size_t>(index)]));
  }
}

Result<LinePattern> LinePattern::parse(std::string_view text) {
  static const RE2 kCapture(R"(<([A-Za-z_]\w*)>)");
  LinePattern pattern;
  for (re2::StringPiece rest(text.data(), text.size()); !rest.empty();) {
    std::string& literal = pattern.captures.empty() ? pattern.prefix : pattern.captures.back().until;
    std::string name;
    if (!RE2::Consume(&rest, kCapture, &name)) {
      literal += rest[0];
      rest.remove_prefix(1);
    } else if (!pattern.captures.empty() && literal.empty()) {
      return fail(Error::invalid_argument("a pattern needs text between two captures"));
    } else if (name != "_" && std::ranges::count(pattern.captures, name, &Capture::name) > 0) {
      return fail(Error::invalid_argument("the pattern has two captures named {}", name));
    } else {
      pattern.captures.push_back({std::move(name)});
    }
  }
  return pattern;
}

void LinePattern::extract(LineLabels& labels) const {
  std::string_view rest = labels.message();
  if (!rest.starts_with(prefix)) return;
  rest.remove_prefix(prefix.size());
  for (const Capture& capture : captures) {
    const std::size_t end = capture.until.empty() ? std::string_view::npos : rest.find(capture.until);
    if (capture.name != "_") labels.add_parsed(capture.name, std::string(rest.substr(0, end)));
    if (end == std::string_view::npos) return;
    rest.remove_prefix(end + capture.until.size());
  }
}

std::string LinePattern::to_regex() const {
  std::string regex = "(?s)^" + RE2::QuoteMeta(prefix);
  for (const Capture& capture : captures) regex += ".+" + RE2::QuoteMeta(capture.until);
  return regex + "$";
}

}  // namespace skerry::platform::collector
