// SPDX-License-Identifier: Apache-2.0
//
// Finds the programs that a process starts.
#pragma once

#include <map>
#include <string>

#include "skerry/base/result.h"

namespace skerry::platform {

using Environment = std::map<std::string, std::string>;

/// Finds an executable as a shell does: a name with a slash is a path from `folder`, and any other is looked up in the
/// PATH of `variables`. NOT_FOUND says where it was looked for.
Result<std::string> find_executable(const std::string& name, const Environment& variables, const std::string& folder);

}  // namespace skerry::platform
