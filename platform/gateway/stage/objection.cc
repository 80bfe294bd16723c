// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/objection.h"

#include "skerry/base/internal/edition.h"

namespace skerry::platform::gateway {
namespace {

/// A reference that another machine resolves reads as empty here.
bool can_refuse(const SettingValue& value) { return edition::has("gateway.strict_keys") && value.is_sound(); }

}  // namespace

void object_to(const SettingValue& value, std::string_view problem) {
  if (can_refuse(value)) return value.refuse(problem);
  value.warn(problem);
}

void object_to(const Fields& fields, std::string_view key, std::string_view problem) {
  if (const SettingValue value = fields.lookup(key); can_refuse(value)) return value.refuse(problem);
  fields.warn(problem);
}

SettingValue member_of(const SettingValue& mapping, std::string_view key) { return Fields(mapping).lookup(key); }

SettingValue route_value(const SettingValue& route, std::string_view key) {
  Fields fields(route);
  fields.use_defaults();
  return fields.lookup(key);
}

}  // namespace skerry::platform::gateway
