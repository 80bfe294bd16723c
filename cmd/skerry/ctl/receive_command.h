// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl receive`: the server's end of --ssh. See platform/release/order.h.
#pragma once

#include "cmd/skerry/ctl/dashboard_client.h"

namespace skerry::cmd {

/// Carries out the order on standard input. An error goes into the reply too. The order's data directory applies unless
/// `has_own_data`.
Task<> receive_order(DashboardArguments arguments, bool has_own_data);

}  // namespace skerry::cmd
