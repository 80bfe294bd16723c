// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/setting_shape.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <utility>

#include "skerry/base/json.h"

namespace skerry::platform {

std::string SettingShape::type_text() const {
  constexpr std::array kNames{"boolean", "integer", "number",   "string",   "duration", "size", "secret",
                              "path",    "one of ", "list of ", "name to ", "mapping",  ""};
  std::string type = kNames.at(std::to_underlying(kind));
  if (kind == Kind::kWord) return fmt::format("{}{}", type, fmt::join(words, ", "));
  if (kind == Kind::kMapping) return type;
  for (const SettingShape& part : parts) type.append(&part == parts.data() ? "" : " or ").append(part.type_text());
  return type;
}

std::vector<std::string> enumerator_words(std::span<const char* const> names) {
  std::vector<std::string> words;
  for (const char* name : names) {
    JsonWriter json;
    skerry::internal::write_enumerator(json, name);
    std::erase(words.emplace_back(std::move(json).text()), '"');
  }
  return words;
}

}  // namespace skerry::platform
