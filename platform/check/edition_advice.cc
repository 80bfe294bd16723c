// SPDX-License-Identifier: Apache-2.0
#include "platform/check/edition_advice.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

#include "platform/settings/settings_document.h"
#include "skerry/base/internal/edition.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

bool has_key(SettingValue place, std::string_view path) {
  while (!path.empty() && place.is_mapping()) place = place[take_until(path, '.')];
  return path.empty() && place.is_written();
}

// The path of a key's default, such as "service_defaults.restart_order", stands for that key in each entry of `list`.
bool all_entries_have(const SettingValue& list, std::string_view path) {
  const std::string_view key = path.substr(path.rfind('.') + 1);
  return !list.is_set() ||
         std::ranges::all_of(list.one_or_more(), [&](const SettingValue& entry) { return has_key(entry, key); });
}

bool would_affect(const edition::Change& change, const ProjectFile& project, const SettingValue& root) {
  const std::string_view name = change.name;
  if (!change.value.empty() && has_key(root, name)) return false;
  switch (change.part) {
    case edition::Part::kBuild:
    case edition::Part::kService:
      return std::ranges::any_of(project.services, [&](const ServiceEntry& service) {
        // A sidecar is a service too, but has only the options of one.
        const bool uses_library = service.command.empty() || (service.sidecar && !change.value.empty());
        return uses_library && !service.env.contains(std::string(name));
      });
    case edition::Part::kGateway:
      return project.gateway.is_object() &&
             !(name.starts_with("gateway.defaults.") && all_entries_have(root["gateway"]["routes"], name));
    case edition::Part::kTelemetry:
      return project.platform.otlp.value_or("").empty();
    case edition::Part::kPlatform:
      if (name.ends_with(".restart_order")) {
        return std::ranges::any_of(project.services, [](const ServiceEntry& service) {
          return service.command.empty() && service.restart_order.empty();
        });
      }
      return !(name.starts_with("service_defaults.") && all_entries_have(root["services"], name));
  }
  return true;
}

}  // namespace

std::string edition_advice(const ProjectFile& project) {
  const SettingsDocument document = SettingsDocument::from_yaml(project.text).value();
  const SettingValue root = document.root();
  if (edition::current() == edition::Edition::kNone && has_key(root, "edition")) return {};
  const std::string_view latest = edition::name_of(edition::kLatest);
  std::string lines;
  for (const edition::Change& change : edition::changes()) {
    if (change.since <= edition::current() || !would_affect(change, project, root)) continue;
    lines += fmt::format("  - {}", change.effect);
    if (!change.value.empty()) lines += fmt::format(" ({}: {})", change.name, change.value);
    if (change.part == edition::Part::kBuild) lines += fmt::format(" (with EDITION {} in CMake)", latest);
    lines += '\n';
  }
  if (lines.empty()) return {};
  return fmt::format("note: `edition: {}` would make these changes to this project; `edition: none` hides the list\n{}",
                     latest, lines);
}

}  // namespace skerry::platform
