// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/settings.h"

#include <algorithm>
#include <array>

#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::discovery {
namespace {

// In the order of Setting.
constexpr std::array<std::string_view, 4> kSettingNames{"balancing", "drains", "weights", "health"};

std::string_view take_key_part(std::string_view& key) {
  const std::string_view part = key.substr(0, key.find('/'));
  key.remove_prefix(std::min(key.size(), part.size() + 1));
  return part;
}

}  // namespace

InstanceName name_of(const Instance& instance) { return {instance.namespace_, instance.service, instance.id}; }

Result<> check_names(const InstanceName& name) {
  Result<> checked = check_name("id", name.id);
  if (checked) checked = check_name("service", name.service);
  if (checked) checked = check_name("namespace", name.namespace_);
  return checked;
}

std::string settings_prefix(std::string_view namespace_name) {
  return fmt::format("{}{}/", kSettingsRoot, namespace_name);
}

std::string settings_prefix(std::string_view namespace_name, Setting setting) {
  return fmt::format("{}{}/{}/", kSettingsRoot, namespace_name, kSettingNames[static_cast<std::size_t>(setting)]);
}

std::string setting_key(Setting setting, const InstanceName& name) {
  const std::string key = settings_prefix(name.namespace_, setting) + name.service;
  return setting == Setting::kBalancing ? key : key + "/" + name.id;
}

std::string heartbeat_key(const InstanceName& name) {
  return fmt::format("/skerry/health/{}/heartbeats/{}/{}", name.namespace_, name.service, name.id);
}

std::string checker_lock(std::string_view namespace_name) {
  return fmt::format("/skerry/health/{}/checker", namespace_name);
}

std::optional<SettingKey> parse_setting_key(std::string_view key) {
  if (!key.starts_with(kSettingsRoot)) return std::nullopt;
  key.remove_prefix(kSettingsRoot.size());
  take_key_part(key);
  const auto* const name = std::ranges::find(kSettingNames, take_key_part(key));
  const std::string_view service = take_key_part(key);
  if (name == kSettingNames.end() || service.empty()) return std::nullopt;
  return SettingKey{.setting = static_cast<Setting>(name - kSettingNames.begin()), .service = std::string(service)};
}

Result<std::uint32_t> parse_weight(std::string_view text) {
  const Result<std::uint32_t> weight = parse_json<std::uint32_t>(text);
  if (weight && *weight <= kMaxWeight) return *weight;
  return fail(Error::invalid_argument("expected a weight from 0 to {}", kMaxWeight));
}

std::string as_reason(std::string_view text) {
  std::string line(text.substr(0, kMaxReasonBytes));
  std::ranges::replace_if(line, [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; }, ' ');
  std::string valid;
  append_valid_utf8(valid, trim_end(line, " "));
  return valid;
}

}  // namespace skerry::discovery
