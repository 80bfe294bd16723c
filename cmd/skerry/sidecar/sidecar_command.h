// SPDX-License-Identifier: Apache-2.0
//
// `skerry sidecar` runs a program in any language as a service.
#pragma once

#include <string>
#include <vector>

namespace skerry::cmd {

/// Returns the exit code. Call it before starting any thread.
int run_sidecar(std::vector<std::string> arguments);

}  // namespace skerry::cmd
