// SPDX-License-Identifier: Apache-2.0
//
// `skerry await` is the init container of the pods that depend on a Job or a Service. See
// docs/operate/kubernetes.md#jobs.
#pragma once

#include <string>
#include <vector>

namespace skerry::cmd {

/// Each target is the name of a Job, or HOST:PORT. Returns the exit code.
int run_await(const std::vector<std::string>& targets);

}  // namespace skerry::cmd
