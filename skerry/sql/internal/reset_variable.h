// SPDX-License-Identifier: Apache-2.0
//
// How `skerry dev --watch` tells a service that its migrations are still being written.
#pragma once

namespace skerry::sql::internal {

/// Holds the command that resets the service's database.
inline constexpr const char* kResetVariable = "SKERRY_DEV_RESET";

}  // namespace skerry::sql::internal
