// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/project_edition.h"

#include <fmt/core.h>

#include <string>

namespace skerry::platform {
namespace {

// Empty after a refusal.
std::optional<edition::Edition> edition_of_project(const SettingValue& root) {
  if (!root.is_mapping() || !root["edition"].is_written()) return root.take(edition::of_program());
  const SettingValue key = root["edition"].with(References::kExpanded);
  const std::string text = key.text();
  if (!text.empty()) return key.take(edition::parse(text));
  // A template variable that came out empty must not turn the protections off.
  key.refuse(fmt::format("the key has no value; write {} or none", edition::name_of(edition::kLatest)));
  return std::nullopt;
}

}  // namespace

void adopt_edition(const SettingValue& root) {
  edition::select(edition_of_project(root).value_or(edition::Edition::kNone));
}

void expect_same_edition(const SettingValue& root) {
  const std::optional<edition::Edition> wanted = edition_of_project(root);
  if (!wanted || *wanted == edition::current()) return;
  root["edition"].refuse(fmt::format("it has changed from {} to {}; restart skerry, or undo that change",
                                     edition::name_of(edition::current()), edition::name_of(*wanted)));
}

}  // namespace skerry::platform
