// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/error_list.h"

#include <algorithm>

namespace skerry::internal {

Error error_list(std::span<const FieldError> fields, bool is_cut_short) {
  std::string message;
  std::vector<FieldError> joined;
  for (const FieldError& next : fields) {
    message += fmt::format("{}{}: {}", message.empty() ? "" : "; ", next.field, next.message);
    if (const auto same = std::ranges::find(joined, next.field, &FieldError::field); same != joined.end()) {
      same->message += ", and " + next.message;
    } else {
      joined.push_back(next);
    }
  }
  if (is_cut_short) message += "; further fields were not checked";
  Error error = Error(Code::kInvalidArgument, std::move(message)).with_detail("field", fields.front().field);
  for (FieldError& each : joined) {
    error = std::move(error).with_detail(std::string(kListedFieldPrefix) + each.field, std::move(each.message));
  }
  return error;
}

bool is_error_list(const Error& error) {
  return std::ranges::any_of(error.details(),
                             [](const auto& each) { return each.first.starts_with(kListedFieldPrefix); });
}

Error with_other_details(Error target, const Error& source) {
  for (const auto& [name, value] : source.details()) {
    if (name.starts_with(kListedFieldPrefix) || !target.detail(name).empty()) continue;
    target = std::move(target).with_detail(name, value);
  }
  return target;
}

}  // namespace skerry::internal
