// SPDX-License-Identifier: Apache-2.0
//
// `skerry schema`.
#pragma once

namespace skerry::cmd {

/// Prints the JSON Schema of the project file, and returns the exit code.
int print_schema();

}  // namespace skerry::cmd
