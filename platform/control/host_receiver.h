// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl receive`: the server's end of --ssh. See platform/release/host_protocol.h.
#pragma once

#include "platform/control/dashboard_client.h"

namespace skerry::platform {

/// Carries out the command on standard input. An error goes into the reply too. The command's data directory applies
/// unless `has_own_data`.
Task<> receive_host_command(DashboardArguments arguments, bool has_own_data);

}  // namespace skerry::platform
