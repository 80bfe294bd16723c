// SPDX-License-Identifier: Apache-2.0
//
// Recognizes a task that has nothing to do with its type. Parsers skip unknown fields and give missing ones their
// defaults, so it would run as an empty task. Both checks fail with INVALID_ARGUMENT.
#pragma once

#include <algorithm>
#include <string_view>

#include "skerry/base/json.h"

namespace skerry::queue::internal {

Result<> check_json_task(std::string_view json, bool (*is_known)(std::string_view key));
Result<> task_misfit(std::string_view problem);

template <class T>
Result<> check_struct_fits(std::string_view json) {
  if constexpr (skerry::internal::DescribedStruct<T> && !skerry::internal::Converted<T>) {
    using Members = skerry::internal::JsonMembers<T>;
    if constexpr (!boost::mp11::mp_empty<Members>::value) {
      return check_json_task(
          json, [](std::string_view key) { return std::ranges::count(skerry::internal::object_keys<T>(), key) > 0; });
    }
  }
  return {};
}

/// A lite message has no reflection, and passes.
template <class T>
Result<> check_message_fits(const T& task) {
  if constexpr (requires { T::descriptor(); }) {
    if (T::descriptor()->field_count() == 0 || T::GetReflection()->GetUnknownFields(task).empty()) return {};
    T known = task;
    known.DiscardUnknownFields();
    if (known.ByteSizeLong() == 0) return task_misfit("the type has none of its fields");
  }
  return {};
}

}  // namespace skerry::queue::internal
