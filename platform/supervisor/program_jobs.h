// SPDX-License-Identifier: Apache-2.0
//
// Finds out whether a program has recurring jobs. A service that sleeps has no process to ask.
#pragma once

#include <string>

#include "skerry/base/result.h"

namespace skerry::platform {

/// Whether the executable calls Service::schedule. Blocks.
Result<bool> program_has_jobs(const std::string& path);

}  // namespace skerry::platform
