// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::sql::internal {

/// The file that a URL of no server names. Fails for what looks like the mistyped URL of one.
Result<std::string> sqlite_path(std::string_view url);

}  // namespace skerry::sql::internal
