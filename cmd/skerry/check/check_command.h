// SPDX-License-Identifier: Apache-2.0
//
// `skerry check`.
#pragma once

#include <string>

namespace skerry::cmd {

/// Prints the warnings and the mistakes of a project file, and returns the exit code.
int run_check(const std::string& project_file, bool with_programs);

}  // namespace skerry::cmd
