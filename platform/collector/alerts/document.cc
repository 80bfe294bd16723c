// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/document.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>

#include "platform/collector/metrics/promql/literals.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/json.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::collector::alerts {

struct DocumentState {
  boost::json::value root;
  /// The source, if it is YAML.
  std::string yaml;
  std::optional<Error> error;
  std::vector<std::string> error_steps;
};

namespace {

// Returns the line of the deepest of the steps that is written in the text.
int yaml_line_of(const std::string& yaml, const std::vector<std::string>& steps) {
  int line = 0;
  try {
    YAML::Node node = YAML::Load(decode_saved_text(yaml).value_or(""));
    for (const std::string& step : steps) {
      std::optional<YAML::Node> next;
      std::size_t index = 0;
      for (auto child = node.begin(); child != node.end() && !next; ++child, ++index) {
        if ((node.IsMap() ? child->first.Scalar() : std::to_string(index)) != step) continue;
        line = std::max(line, (node.IsMap() ? child->first.Mark() : child->Mark()).line);
        next.emplace(node.IsMap() ? child->second : YAML::Node(*child));
      }
      if (!next) break;
      node.reset(*next);
    }
  } catch (const YAML::Exception&) {
    return 1;
  }
  return line + 1;
}

}  // namespace

Field Field::child(const boost::json::value* value, std::string step, std::string_view notation) const {
  Field field = *this;
  field.value_ = value;
  field.path_ += notation;
  field.steps_.push_back(std::move(step));
  return field;
}

Field Field::operator[](std::string_view key) const {
  const bool is_mapping = is_set() && value_->is_object();
  if (is_set() && !is_mapping) refuse("expected a mapping");
  return child(is_mapping ? value_->get_object().if_contains(key) : nullptr, std::string(key),
               fmt::format("{}{}", path_.empty() ? "" : ".", key));
}

bool Field::is_set() const { return value_ != nullptr && !value_->is_null(); }

void Field::expect_keys(std::initializer_list<std::string_view> known) const {
  for (const std::string& key : keys()) {
    if (std::ranges::find(known, key) != known.end()) continue;
    (*this)[key].refuse(fmt::format("unknown field; the keys here are {}", fmt::join(known, ", ")));
  }
}

std::vector<std::string> Field::keys() const {
  std::vector<std::string> all;
  if (!is_set()) return all;
  if (!value_->is_object()) {
    refuse("expected a mapping");
    return all;
  }
  for (const auto& member : value_->get_object()) all.emplace_back(std::string_view(member.key()));
  return all;
}

std::vector<Field> Field::elements() const {
  std::vector<Field> all;
  if (!is_set()) return all;
  if (!value_->is_array()) {
    refuse("expected a list");
    return all;
  }
  for (const boost::json::value& element : value_->get_array()) {
    all.push_back(child(&element, std::to_string(all.size()), fmt::format("[{}]", all.size())));
  }
  return all;
}

std::string Field::text() const {
  if (!is_set()) return {};
  if (value_->is_string()) return std::string(std::string_view(value_->get_string()));
  if (value_->is_primitive()) return json_text(*value_);
  refuse("expected a single value; quote it if it is meant as text");
  return {};
}

std::string Field::required_text() const {
  std::string value = text();
  if (value.empty()) refuse("this field is required");
  return value;
}

bool Field::flag(bool fallback) const {
  if (!is_set()) return fallback;
  if (text() != "true" && text() != "false") refuse("expected true or false");
  return text() == "true";
}

double Field::number() const {
  if (!is_set()) return 0;
  std::string value = text();
  // YAML's spellings, .inf and .nan.
  if (!value.empty() && std::string_view("fFnN").contains(value.back())) std::erase(value, '.');
  const std::optional<double> parsed = promql::parse_float(value);
  if (!parsed) refuse("expected a number");
  return parsed.value_or(0);
}

std::chrono::milliseconds Field::duration(std::chrono::milliseconds fallback) const {
  return is_set() ? take(promql::parse_duration(text())).value_or(fallback) : fallback;
}

Timestamp Field::time(Timestamp fallback) const {
  constexpr Timestamp kEndOfYear9999 = 253'402'300'799'999;
  if (!is_set()) return fallback;
  const std::optional<Timestamp> parsed = promql::parse_time(text());
  if (!parsed || *parsed > kEndOfYear9999) refuse("expected a time such as 2026-01-02T03:04:05Z");
  return parsed.value_or(0) > 0 ? std::min(*parsed, kEndOfYear9999) : fallback;
}

Labels Field::labels() const {
  Labels all;
  for (const std::string& name : keys()) {
    if (name.empty()) refuse("a name is empty");
    all.set(name, (*this)[name].text());
  }
  return all;
}

void Field::refuse(std::string_view problem) const {
  if (document_->error) return;
  document_->error = invalid_field(path_.empty() ? "the top level" : path_, problem);
  document_->error_steps = steps_;
}

Result<Document> Document::from_yaml(std::string_view text) {
  Result<boost::json::value> root = config::parse_yaml_as_strings(text);
  if (!root) return fail(std::move(root));
  Document document;
  document.state_ = std::make_shared<DocumentState>();
  document.state_->root = *std::move(root);
  document.state_->yaml = text;
  return document;
}

Result<Document> Document::from_json(std::string_view text, std::size_t max_bytes) {
  Result<boost::json::value> root = parse_json_value(text, {.bytes_max = max_bytes});
  if (!root) return fail(std::move(root));
  Document document;
  document.state_ = std::make_shared<DocumentState>();
  document.state_->root = *std::move(root);
  return document;
}

Field Document::root() const { return {state_.get(), &state_->root}; }

Result<> Document::check() const {
  if (!state_->error) return {};
  Error error = *state_->error;
  if (state_->yaml.empty()) return fail(std::move(error));
  return fail(std::move(error).annotate(fmt::format("line {}", yaml_line_of(state_->yaml, state_->error_steps))));
}

Result<> Document::take_error() {
  Result<> valid = check();
  state_->error.reset();
  return valid;
}

}  // namespace skerry::platform::collector::alerts
