// SPDX-License-Identifier: Apache-2.0
//
// An objection is to a setting that does not do what it seems to. Such a setting is refused. It only causes a warning
// if its value is a reference that another machine resolves, because that reads as empty here.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "platform/settings/fields.h"

namespace skerry::platform {

void object_to(const SettingValue& value, std::string_view problem);
/// For a `problem` that names the key.
void object_to(const Fields& fields, std::string_view key, std::string_view problem);

/// Whether the value is set, and neither `false` nor an empty list.
bool is_turned_on(const SettingValue& value);
/// `why` continues "this has no effect".
void object_if_on(const SettingValue& mapping, std::initializer_list<std::string_view> keys, std::string_view why);
void require_beside(const SettingValue& mapping, std::initializer_list<std::string_view> keys, std::string_view needed);

/// Like operator[], but takes anything other than a mapping as empty, without a refusal.
SettingValue member_of(const SettingValue& mapping, std::string_view key);
/// The elements of a list, or a mapping as the only one. Refuses nothing.
std::vector<SettingValue> entries_of(const SettingValue& list);
/// The route's own value, or else that of `defaults`.
SettingValue route_value(const SettingValue& route, std::string_view key);

}  // namespace skerry::platform
