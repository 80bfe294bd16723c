// SPDX-License-Identifier: Apache-2.0
#include "platform/project/name_pairs.h"

#include <boost/json/value.hpp>

#include <set>

#include "platform/settings/fields.h"

namespace skerry::platform {

std::vector<std::pair<std::string, SettingValue>> read_name_pairs(const SettingValue& pairs) {
  std::vector<std::pair<std::string, SettingValue>> all;
  std::set<std::string> names;
  const auto add = [&](const std::string& name, const SettingValue& value) {
    // Such a name may hold a secret, so it must not become part of a path.
    if (name.empty() || name.contains('=') || name.ends_with(' ') || (name.contains(':') && !value.is_set())) {
      return pairs.refuse("a name is malformed; write NAME: value in a mapping, or NAME=value in a list");
    }
    if (!names.insert(name).second) return value.refuse("duplicate name " + name);
    all.emplace_back(name, value);
  };
  if (pairs.is_mapping()) {
    for (const std::string& name : pairs.keys()) add(name, pairs[name]);
    return all;
  }
  if (pairs.is_text()) pairs.refuse("expected a mapping (NAME: value) or a list of NAME=value");
  for (const SettingValue& element : pairs.elements()) {
    if (!element.is_text()) {
      element.refuse("expected NAME=value; or write a mapping (NAME: value) without dashes");
      continue;
    }
    const std::string pair = element.with(References::kVerbatim).text();
    const std::string name = pair.substr(0, pair.find('='));
    boost::json::value value;
    if (name != pair) value = pair.substr(name.size() + 1);
    add(name, element.holding(value));
  }
  return all;
}

std::string read_comma_list(const SettingValue& list) {
  TextList texts;
  if (list.is_written()) read_setting(list, texts);
  std::string joined;
  for (const std::string& text : texts) joined.append(joined.empty() ? "" : ",").append(text);
  return joined;
}

}  // namespace skerry::platform
