// SPDX-License-Identifier: Apache-2.0
//
// RESOURCE_EXHAUSTED stands for a shortage, which passes, and for work that is larger than a limit, which no retry
// cures. The second kind has a mark, so that a server does not ask its client to try again.
#pragma once

#include <utility>

#include "skerry/base/error.h"

namespace skerry::internal {

inline Error as_fixed_limit(Error error) { return std::move(error).with_detail("limit", "fixed"); }
inline bool is_fixed_limit(const Error& error) { return error.detail("limit") == "fixed"; }

template <class... Args>
Error limit_exceeded(fmt::format_string<Args...> format, Args&&... args) {
  return as_fixed_limit(Error::resource_exhausted(format, std::forward<Args>(args)...));
}

}  // namespace skerry::internal
