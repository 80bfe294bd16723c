// SPDX-License-Identifier: Apache-2.0
//
// `skerry mcp` serves the Model Context Protocol on the standard streams.
#pragma once

#include "platform/control/dashboard_client.h"

namespace skerry::cmd {

/// Runs until the input ends. Returns the exit code.
int serve_mcp(const platform::DashboardArguments& arguments);

}  // namespace skerry::cmd
