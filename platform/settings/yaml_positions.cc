// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/yaml_positions.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <tuple>

#include "skerry/base/internal/saved_text.h"

namespace skerry::platform {
namespace {

struct PathStep {
  YAML::Mark mark;
  YAML::Node value;
  std::size_t length;
};

bool begins_with_key(std::string_view path, std::string_view key) {
  return path.size() > key.size() && path.starts_with(key) && std::string_view(".[:").contains(path[key.size()]);
}

/// A key may contain dots, so the longest one wins. A mapping's own keys win over those that it merges.
void find_key(const YAML::Node& mapping, std::string_view path, std::optional<PathStep>& best) {
  if (mapping.IsSequence()) {
    for (const YAML::Node& source : mapping) find_key(source, path, best);
  }
  if (!mapping.IsMap()) return;
  for (const auto& member : mapping) {
    std::string_view key = member.first.Scalar();
    // Messages cut an unknown key at its colon.
    if (!begins_with_key(path, key)) key = key.substr(0, key.find(':'));
    if (!begins_with_key(path, key) || (best && best->length >= key.size())) continue;
    best.emplace(PathStep{member.first.Mark(), member.second, key.size()});
  }
  if (const YAML::Node merged = mapping["<<"]) find_key(merged, path, best);
}

YAML::Mark mark_of(const YAML::Node& node, std::string_view path, const YAML::Mark& reached) {
  if (node.IsSequence() && path.starts_with('[')) {
    std::size_t index = node.size();
    std::from_chars(path.begin() + 1, path.end(), index);
    // yaml-cpp places an empty entry at whatever follows it.
    if (index >= node.size() || node[index].IsNull()) return reached;
    return mark_of(node[index], path.substr(path.find(']') + 1), node[index].Mark());
  }
  if (!node.IsMap() || !path.starts_with('.')) return reached;
  std::optional<PathStep> step;
  find_key(node, path.substr(1), step);
  return step ? mark_of(step->value, path.substr(1 + step->length), step->mark) : reached;
}

/// yaml-cpp counts bytes.
int column_of(std::string_view text, const YAML::Mark& mark) {
  std::string_view before = text.substr(0, static_cast<std::size_t>(mark.pos));
  before.remove_prefix(before.rfind('\n') + 1);
  return 1 + static_cast<int>(std::ranges::count_if(before, [](unsigned char byte) { return byte >> 6U != 2; }));
}

}  // namespace

std::vector<LocatedMessage> locate_messages(std::string_view yaml, const std::vector<std::string>& messages) {
  const std::string text = decode_saved_text(yaml).value_or("");
  const YAML::Node root = YAML::Load(text);
  std::vector<LocatedMessage> all;
  for (const std::string& message : messages) {
    const YAML::Mark mark = mark_of(root, "." + message, YAML::Mark());
    all.push_back({mark.line + 1, column_of(text, mark), message});
  }
  std::ranges::sort(all, {}, [](const LocatedMessage& one) { return std::tie(one.line, one.column, one.message); });
  return all;
}

std::string LocatedMessage::in_file(std::string_view file) const {
  return fmt::format("{}{}line {}, column {}: {}", file, file.empty() ? "" : ": ", line, column, message);
}

}  // namespace skerry::platform
