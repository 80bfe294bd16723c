// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/rest/http_rule.h"

#include <fmt/core.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "skerry/http/uri.h"

namespace skerry::grpc {
namespace {

using google::protobuf::UnknownField;
using google::protobuf::UnknownFieldSet;

/// The extension of MethodOptions.
constexpr int kHttpExtension = 72295728;
constexpr std::string_view kReserved = ":/?#[]@!$&'()*+,;=%";

// The length-delimited fields of a message; none where it is malformed.
std::vector<std::pair<int, std::string>> fields_of(const std::string& message) {
  std::vector<std::pair<int, std::string>> fields;
  UnknownFieldSet set;
  if (!set.ParseFromString(message)) return fields;
  for (int i = 0; i < set.field_count(); ++i) {
    const UnknownField& field = set.field(i);
    if (field.type() == UnknownField::TYPE_LENGTH_DELIMITED) {
      fields.emplace_back(field.number(), field.length_delimited());
    }
  }
  return fields;
}

void read_custom_pattern(const std::string& message, HttpRule& rule) {
  for (const auto& [number, value] : fields_of(message)) {
    if (number == 1) rule.method = value;
    if (number == 2) rule.path = value;
  }
}

void read_rule(const std::string& message, std::vector<HttpRule>& rules, int depth = 0) {
  constexpr int kMaxDepth = 8;
  constexpr int kFirstMethod = 2;
  constexpr std::array<std::string_view, 5> kPatternMethods{"GET", "PUT", "POST", "DELETE", "PATCH"};
  const std::size_t own = rules.size();
  rules.emplace_back();
  for (const auto& [number, value] : fields_of(message)) {
    if (number >= kFirstMethod && number < kFirstMethod + static_cast<int>(kPatternMethods.size())) {
      rules[own].method = kPatternMethods[static_cast<std::size_t>(number - kFirstMethod)];
      rules[own].path = value;
    }
    if (number == 7) rules[own].body = value;
    if (number == 8) read_custom_pattern(value, rules[own]);
    if (number == 11 && depth < kMaxDepth) read_rule(value, rules, depth + 1);
    if (number == 12) rules[own].response_body = value;
  }
}

std::string decode_unreserved(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const std::size_t size = text.front() == '%' ? 3 : 1;
    const std::string_view next = text.substr(0, size);
    const std::string character = http::percent_decode(next).value_or(std::string(next));
    decoded += size == 3 && kReserved.contains(character) ? next : std::string_view(character);
    text.remove_prefix(next.size());
  }
  return decoded;
}

}  // namespace

std::vector<HttpRule> http_rules(const google::protobuf::MethodDescriptor& method) {
  std::vector<HttpRule> rules;
  for (const auto& [number, value] : fields_of(method.options().SerializeAsString())) {
    if (number == kHttpExtension) read_rule(value, rules);
  }
  std::erase_if(rules, [](const HttpRule& rule) { return rule.path.empty(); });
  return rules;
}

Result<PathTemplate> PathTemplate::parse(std::string_view text) {
  const auto malformed = [text] {
    return Error::invalid_argument("google.api.http: '{}' is not a valid path template", text);
  };
  PathTemplate parsed;
  std::string_view rest = text;
  const std::size_t colon = rest.find(':', std::min(rest.find_last_of("/}"), rest.size()));
  if (colon != std::string_view::npos) {
    parsed.verb_ = rest.substr(colon + 1);
    rest = rest.substr(0, colon);
  }
  while (rest.starts_with('/')) {
    rest.remove_prefix(1);
    const std::size_t end = std::min(rest.starts_with('{') ? rest.find('}') + 1 : rest.find('/'), rest.size());
    if (end == 0) return fail(malformed());
    const std::string_view part = rest.substr(0, end);
    rest.remove_prefix(end);
    if (!part.starts_with('{')) {
      parsed.add_segments(part, fmt::format("s{}", parsed.segments_));
      continue;
    }
    const std::string_view inside = part.substr(1, part.size() - 2);
    const std::size_t equals = inside.find('=');
    const std::string_view segments = equals == std::string_view::npos ? "*" : inside.substr(equals + 1);
    Variable variable{std::string(inside.substr(0, equals)), parsed.segments_, 0, segments == "*"};
    std::string name = variable.field;
    std::ranges::replace(name, '.', '_');
    parsed.add_segments(segments, std::move(name));
    variable.end = parsed.has_rest_ ? std::string::npos : parsed.segments_;
    parsed.variables_.push_back(std::move(variable));
  }
  if (!rest.empty() || parsed.segments_ == 0) return fail(malformed());
  // A verb that follows a literal becomes part of that literal.
  if (!parsed.pattern_.ends_with('}') && !parsed.verb_.empty()) {
    parsed.pattern_ += ':' + std::exchange(parsed.verb_, std::string());
  }
  return parsed;
}

void PathTemplate::add_segments(std::string_view segments, std::string name) {
  for (const auto part : std::views::split(segments, '/')) {
    const std::string_view segment(part);
    const std::size_t number = segments_++;
    if (segment != "*" && segment != "**") {
      pattern_.append("/").append(segment);
      continue;
    }
    has_rest_ = segment == "**";
    pattern_ += fmt::format("/{{{}{}}}", name, has_rest_ ? "..." : "");
    name += fmt::format("_{}", number);
  }
}

bool PathTemplate::has_verb(std::string_view path) const {
  return verb_.empty() || (path.ends_with(verb_) && path.substr(0, path.size() - verb_.size()).ends_with(':'));
}

std::vector<std::string> PathTemplate::fields() const {
  std::vector<std::string> fields;
  for (const Variable& variable : variables_) fields.push_back(variable.field);
  return fields;
}

PathTemplate::Values PathTemplate::values(std::string_view path) const {
  if (!verb_.empty()) path.remove_suffix(verb_.size() + 1);
  Values values;
  for (const Variable& variable : variables_) {
    std::string value;
    std::size_t number = 0;
    for (const auto part : std::views::split(path.substr(1), '/')) {
      const std::string_view segment(part);
      const std::size_t at = number++;
      if (at < variable.first || at >= variable.end) continue;
      if (variable.is_one_segment) {
        value = http::percent_decode(segment).value_or(std::string(segment));
        continue;
      }
      if (at > variable.first) value += '/';
      value += decode_unreserved(segment);
    }
    values.emplace_back(variable.field, std::move(value));
  }
  return values;
}

}  // namespace skerry::grpc
