// SPDX-License-Identifier: Apache-2.0
//
// The metadata that marks the stand-in of a sleeping service. Any connection to it wakes the service.
#pragma once

namespace skerry::discovery {

inline constexpr const char* kActivatorMetadata = "activator";

}  // namespace skerry::discovery
