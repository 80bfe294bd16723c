// SPDX-License-Identifier: Apache-2.0
//
// Names the marks of an error, for comparisons in tests.
#pragma once

#include <string>

#include "skerry/base/error.h"

namespace skerry::sql {

inline std::string mark_of(const Error& error) {
  if (error.is_server_fault()) return "fault";
  return error.has_private_message() ? "private" : "public";
}

}  // namespace skerry::sql
