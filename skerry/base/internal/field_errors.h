// SPDX-License-Identifier: Apache-2.0
//
// How an Error lists invalid fields. The detail "field" is the path of the first. A list also has a detail "field:PATH"
// for each field, whose value is the problem. The names are unique, so the list survives a JSON object and gRPC.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::internal {

inline constexpr std::string_view kListedFieldPrefix = "field:";

struct FieldError {
  /// Such as "items[2].quantity".
  std::string field;
  /// Without the path: "expected at least 1".
  std::string message;
  friend bool operator==(const FieldError&, const FieldError&) = default;
};

/// Returns every field that the error blames, or nothing for an error of another kind.
inline std::vector<FieldError> field_errors(const Error& error) {
  std::vector<FieldError> all;
  for (const auto& [name, problem] : error.details()) {
    if (name.starts_with(kListedFieldPrefix)) all.push_back({name.substr(kListedFieldPrefix.size()), problem});
  }
  const std::string field(error.detail("field"));
  if (all.empty() && !field.empty()) {
    all.push_back({field, error.message().substr(error.message().starts_with(field + ": ") ? field.size() + 2 : 0)});
  }
  return all;
}

}  // namespace skerry::internal
