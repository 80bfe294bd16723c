// SPDX-License-Identifier: Apache-2.0
//
// Lets a service tell whether one of its interceptors may be a guard's, also if the program has wrapped it.
#pragma once

#include <memory>

namespace skerry::auth::internal {

/// Each interceptor of a guard holds a copy.
inline const std::shared_ptr<const bool>& guard_interceptor_token() {
  static const auto token = std::make_shared<const bool>();
  return token;
}

inline bool process_has_guard_interceptor() { return guard_interceptor_token().use_count() > 1; }

}  // namespace skerry::auth::internal
