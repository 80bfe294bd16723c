// SPDX-License-Identifier: Apache-2.0
//
// A service finds its database and its consumer groups by a name that is written in its program, where the supervisor
// cannot see it change. So the supervisor gives each service a file in which the program records that name.
#pragma once

#include <string>

#include "skerry/base/result.h"

namespace skerry::internal {

/// Writes `name` into a `file` that is missing. FAILED_PRECONDITION if the file has another name. Blocks.
Result<> check_recorded_name(const std::string& file, const std::string& name);

}  // namespace skerry::internal
