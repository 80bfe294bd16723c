// SPDX-License-Identifier: Apache-2.0
//
// An objection is to a setting that does not do what it seems to, but that a release has accepted. The edition refuses
// such a setting, and otherwise it causes a warning.
#pragma once

#include <string_view>

#include "platform/settings/fields.h"

namespace skerry::platform::gateway {

void object_to(const SettingValue& value, std::string_view problem);
/// For a `problem` that names the key.
void object_to(const Fields& fields, std::string_view key, std::string_view problem);

/// Like operator[], but takes anything other than a mapping as empty, without a refusal.
SettingValue member_of(const SettingValue& mapping, std::string_view key);
/// The route's own value, or else that of `defaults`.
SettingValue route_value(const SettingValue& route, std::string_view key);

}  // namespace skerry::platform::gateway
