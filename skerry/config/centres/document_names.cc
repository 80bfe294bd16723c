// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/document_names.h"

#include <algorithm>
#include <filesystem>

#include "skerry/base/internal/text.h"
#include "skerry/config/internal/document_checks.h"

namespace skerry::config::internal {

std::vector<ConfigKey> layer_keys(const ConfigKey& key, bool has_fields, const Reader& reader) {
  std::vector<ConfigKey> bases;
  for (std::string_view name : reader.shared) {
    // Skerry's own documents have other fields than a service's settings.
    if (!has_fields || (name.contains('/') && (key.group == "runtime" || key.group == "grpc"))) continue;
    const std::string group = name.contains('/') ? std::string(take_until(name, '/')) : key.group;
    bases.push_back({key.namespace_, group, std::string(name)});
  }
  std::erase(bases, key);
  bases.push_back(key);
  std::vector<ConfigKey> keys = bases;
  for (const std::string& profile : reader.is_spring ? reader.active_profiles() : reader.profiles) {
    for (const ConfigKey& base : bases) {
      std::string& id = keys.emplace_back(base).data_id;
      id.insert(format_by_extension(id) ? id.rfind('.') : id.size(), '-' + profile);
    }
  }
  return keys;
}

std::vector<std::string> with_extensions(const std::string& name) {
  if (format_by_extension(name)) return {name};
  return {name, name + ".toml", name + ".json", name + ".yaml", name + ".yml", name + ".properties"};
}

Result<std::string> with_extension(const std::string& name, Format format) {
  for (const std::string& candidate : with_extensions(name)) {
    if (format_by_extension(candidate).value_or(Format::kText) == format) return candidate;
  }
  return fail(Error::invalid_argument("the extension of {} does not fit the format {}", name, to_json(format)));
}

Result<std::string> short_path(const ConfigKey& key) {
  for (const std::string* part : {&key.namespace_, &key.group, &key.data_id}) {
    if (*part == "." || *part == "..") return fail(Error::invalid_argument("`{}` cannot be part of a name", *part));
  }
  if (key.namespace_ != "public") return key.path().substr(kConfigRoot.size());
  return key.group == "default" ? key.data_id : key.group + '/' + key.data_id;
}

std::optional<ConfigKey> key_of_path(std::string_view path) {
  const auto slashes = std::ranges::count(path, '/');
  const std::string_view defaults = slashes == 0 ? "public/default/" : slashes == 1 ? "public/" : "";
  // Only its whole name finds a file such as order.YAML.
  for (const std::string_view name : {path.substr(0, path.rfind('.')), path}) {
    const Result<ConfigKey> key = ConfigKey::parse(fmt::format("{}{}{}", kConfigRoot, defaults, name));
    if (!key) continue;
    const std::vector<std::string> read = with_extensions(short_path(*key).value_or(""));
    if (std::ranges::find(read, path) != read.end()) return *key;
  }
  return std::nullopt;
}

}  // namespace skerry::config::internal
