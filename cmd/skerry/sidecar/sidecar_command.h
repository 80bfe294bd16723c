// SPDX-License-Identifier: Apache-2.0
//
// `skerry sidecar` and `skerry triggers`. Both are Services, so they parse their own command lines and take every
// option of a service.
#pragma once

#include <optional>

namespace skerry::cmd {

/// Returns the exit code, or nullopt if the command line is for another command. Call it before starting any thread.
std::optional<int> run_service_command(int argc, char** argv);

}  // namespace skerry::cmd
