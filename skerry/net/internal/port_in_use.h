// SPDX-License-Identifier: Apache-2.0
//
// Lets a caller tell a port that is taken from the other failures with the code FAILED_PRECONDITION.
#pragma once

namespace skerry::net {

/// The error of binding a TCP port that is in use has this detail. Its value is the port.
inline constexpr const char* kPortInUseDetail = "port_in_use";

}  // namespace skerry::net
