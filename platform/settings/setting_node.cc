// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/setting_node.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>

#include "skerry/config/internal/references.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

using config::internal::kFileReference;

/// Applies YAML's rules for numbers and booleans.
template <class T>
Result<T> scalar_as(const std::string& text) {
  const Result<boost::json::value> typed = config::parse_yaml(text);
  if (!typed) return fail(typed.error());
  return from_json<T>(*typed);
}

}  // namespace

void SettingNode::refuse(std::string_view problem) const {
  if (!document_->error) document_->error = invalid_field(path_, problem);
}

void SettingNode::check(const Result<>& valid) const {
  if (valid) return;
  const std::string_view separator = valid.error().detail("field").empty() ? ": " : ".";
  document_->error = Error::invalid_argument("{}{}{}", path_, separator, valid.error().message());
}

std::string SettingNode::text() const {
  if (!value_->is_string()) {
    refuse("expected a single value; quote it if it is meant as text");
    return {};
  }
  std::string expanded;
  take(config::internal::expand_references(value_->get_string(), document_->folder, nullptr), expanded);
  return expanded;
}

void SettingNode::read(bool& out) const {
  const Result<bool> value = scalar_as<bool>(text());
  if (!value) return refuse("expected true or false");
  out = *value;
}

void SettingNode::read(double& out) const {
  const Result<double> value = scalar_as<double>(text());
  if (!value) return refuse("expected a number");
  out = *value;
}

void SettingNode::read(Secret& out) const {
  const std::string_view written = value_->is_string() ? std::string_view(value_->get_string()) : std::string_view();
  if (constexpr std::string_view kOpening = "${file:";
      written.starts_with(kOpening) && written.find('}') == written.size() - 1) {
    out.file = (document_->folder / written.substr(kOpening.size(), written.size() - kOpening.size() - 1)).string();
  }
  if (!written.starts_with(kFileReference)) return read(out.value);
  FilePath file;
  read(file);
  out.file = file.value;
  take(config::internal::read_secret(file.value), out.value);
}

void SettingNode::read(FilePath& out) const {
  out.value = text();
  if (out.value.starts_with(kFileReference)) out.value.erase(0, kFileReference.size());
  if (!out.value.empty()) out.value = (document_->folder / out.value).string();
}

void SettingNode::read(boost::json::value& out) const { out = *value_; }

std::int64_t SettingNode::integer(std::int64_t min, std::uint64_t max) const {
  max = std::min<std::uint64_t>(max, std::numeric_limits<std::int64_t>::max());
  const Result<std::int64_t> value = scalar_as<std::int64_t>(text());
  if (value && *value >= min && std::cmp_less_equal(*value, max)) return *value;
  refuse(fmt::format("expected an integer from {} to {}", min, max));
  return 0;
}

std::size_t SettingNode::enumerator(std::span<const char* const> names) const {
  const std::string wanted = text();
  std::string list;
  for (std::size_t i = 0; i < names.size(); ++i) {
    JsonWriter json;
    skerry::internal::write_enumerator(json, names[i]);
    std::string name = std::move(json).text();
    std::erase(name, '"');
    if (name == wanted) return i;
    list.append(list.empty() ? "" : ", ").append(name);
  }
  refuse("expected one of " + list);
  return 0;
}

bool SettingNode::is_mapping() const { return value_->is_object(); }

std::vector<SettingNode> SettingNode::elements() const {
  if (!value_->is_array()) return {*this};
  std::vector<SettingNode> all;
  for (const boost::json::value& element : value_->get_array()) {
    all.emplace_back(*document_, element, fmt::format("{}[{}]", path_, all.size()));
  }
  return all;
}

std::vector<std::pair<std::string, SettingNode>> SettingNode::members() const {
  std::vector<std::pair<std::string, SettingNode>> all;
  if (!is_mapping()) {
    refuse("expected a mapping (name: value)");
    return all;
  }
  for (const auto& entry : value_->get_object()) {
    const std::string_view name = entry.key();
    all.emplace_back(name, SettingNode(*document_, entry.value(), fmt::format("{}.{}", path_, name)));
  }
  return all;
}

std::optional<SettingNode> SettingNode::member(std::string_view key, bool required) const {
  const boost::json::value* found = is_mapping() ? value_->get_object().if_contains(key) : nullptr;
  std::string path = fmt::format("{}.{}", path_, key);
  if (found != nullptr && !found->is_null()) return SettingNode(*document_, *found, std::move(path));
  if (required) SettingNode(*document_, *value_, std::move(path)).refuse("this field is required");
  return std::nullopt;
}

void SettingNode::expect_keys(std::span<const std::string_view> known) const {
  if (value_->is_null()) return;
  std::string list;
  for (const std::string_view key : known) list.append(list.empty() ? "" : ", ").append(key);
  if (!is_mapping()) return refuse("expected a mapping (key: value) with the keys " + list);
  for (const auto& entry : value_->get_object()) {
    const std::string_view key = entry.key();
    if (std::ranges::find(known, key) != known.end()) continue;
    // What follows a colon may be a secret.
    const SettingNode unknown(*document_, entry.value(), fmt::format("{}.{}", path_, key.substr(0, key.find(':'))));
    const std::string_view advice = key.contains(':') ? "put a space after the colon; " : "";
    unknown.refuse(fmt::format("unknown field; {}the keys here are {}", advice, list));
  }
}

}  // namespace skerry::platform
