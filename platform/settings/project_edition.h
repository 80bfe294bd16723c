// SPDX-License-Identifier: Apache-2.0
//
// The key `edition` of the project file, and the defaults that an edition gives to other keys.
#pragma once

#include <optional>
#include <string_view>

#include "platform/settings/fields.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/edition.h"

namespace skerry::platform {

/// Gives `setting` its value from the table of editions, if the edition has that change. Call it before the key is
/// read, so that an explicit value wins.
template <class T>
void use_edition_default(std::string_view name, T& setting) {
  const std::optional<std::string_view> text = edition::default_of(name);
  if (!text) return;
  const SettingsDocument document = SettingsDocument::from_yaml(*text).value();
  read_setting(document.root(), setting);
  SKERRY_CHECK(document.check().has_value(), "a value in the table of editions does not fit its key");
}

}  // namespace skerry::platform
