// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/objection.h"

#include <fmt/format.h>

namespace skerry::platform {

void object_to(const SettingValue& value, std::string_view problem) {
  if (value.is_sound()) return value.refuse(problem);
  value.warn(problem);
}

void object_to(const Fields& fields, std::string_view key, std::string_view problem) {
  if (const SettingValue value = fields.lookup(key); value.is_sound()) return value.refuse(problem);
  fields.warn(problem);
}

bool is_turned_on(const SettingValue& value) {
  return value.is_set() && value.as_switch() != false && !(value.is_list() && value.elements().empty());
}

void object_if_on(const SettingValue& mapping, std::initializer_list<std::string_view> keys, std::string_view why) {
  for (const std::string_view key : keys) {
    if (const SettingValue value = member_of(mapping, key); is_turned_on(value) && value.is_sound())
      object_to(value, fmt::format("this has no effect {}", why));
  }
}

void require_beside(const SettingValue& mapping, std::initializer_list<std::string_view> keys,
                    std::string_view needed) {
  if (!is_turned_on(member_of(mapping, needed)))
    object_if_on(mapping, keys, fmt::format("without {}; set that too, or remove this key", needed));
}

SettingValue member_of(const SettingValue& mapping, std::string_view key) { return Fields(mapping).lookup(key); }

std::vector<SettingValue> entries_of(const SettingValue& list) {
  if (list.is_list()) return list.elements();
  return list.is_mapping() ? std::vector{list} : std::vector<SettingValue>();
}

SettingValue route_value(const SettingValue& route, std::string_view key) {
  Fields fields(route);
  fields.use_defaults();
  return fields.lookup(key);
}

}  // namespace skerry::platform
