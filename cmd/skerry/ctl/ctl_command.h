// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl` inspects and manages a running system through its existing ports: the broker's Kafka port, and the admin
// ports of the services in the registry.
#pragma once

#include "cmd/skerry/ctl/arguments.h"

namespace skerry::cmd {

/// Runs the command and prints the result. Returns the exit code: 0 on success, 1 on failure, 2 for invalid arguments.
/// Precondition: `dlq` or `saga` was selected.
int run_ctl(const CtlArguments& arguments);

}  // namespace skerry::cmd
