// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/reload/referenced_files.h"

#include <filesystem>
#include <string_view>

#include "skerry/config/internal/references.h"

namespace skerry::platform::gateway {

std::set<std::string> referenced_files(const boost::json::value& section, const std::string& folder) {
  std::set<std::string> files;
  if (const boost::json::object* mapping = section.if_object()) {
    for (const auto& member : *mapping) files.merge(referenced_files(member.value(), folder));
  } else if (const boost::json::array* list = section.if_array()) {
    for (const boost::json::value& element : *list) files.merge(referenced_files(element, folder));
  }
  if (!section.is_string()) return files;
  const std::string_view text = section.get_string();
  const auto add = [&](std::string_view path) { files.insert((std::filesystem::path(folder) / path).string()); };
  if (text.starts_with(config::internal::kFileReference)) {
    const std::string_view path = text.substr(config::internal::kFileReference.size());
    add(config::internal::expand_references(path, folder).value_or(""));
  }
  constexpr std::string_view kStart = "${file:";
  for (std::size_t at = text.find(kStart); at != std::string_view::npos; at = text.find(kStart, at + 1)) {
    const std::string_view rest = text.substr(at + kStart.size());
    add(rest.substr(0, rest.find('}')));
  }
  return files;
}

std::map<std::string, std::string> referenced_values(const boost::json::value& section, const std::string& folder) {
  constexpr std::size_t kMinSecretBytes = 5;
  std::map<std::string, std::string> values;
  if (const boost::json::object* mapping = section.if_object()) {
    for (const auto& member : *mapping) values.merge(referenced_values(member.value(), folder));
  } else if (const boost::json::array* list = section.if_array()) {
    for (const boost::json::value& element : *list) values.merge(referenced_values(element, folder));
  }
  const std::string_view text = section.is_string() ? std::string_view(section.get_string()) : "";
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 1)) {
    const std::string_view reference = text.substr(at, text.find('}', at) - at + 1);
    std::string value = config::internal::expand_references(reference, folder).value_or("");
    if (value.size() >= kMinSecretBytes) values.emplace(std::move(value), reference);
  }
  return values;
}

}  // namespace skerry::platform::gateway
