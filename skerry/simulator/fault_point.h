// SPDX-License-Identifier: Apache-2.0
//
// A fault point marks a place in a service's code at which a simulation (docs/build/simulation.md) may strike. It needs
// no library. Outside a simulation, it costs a branch that is never taken.
#pragma once

#include <string_view>

namespace skerry::internal {

/// Defined only in programs that link skerry::simulator.
[[gnu::weak]] bool linked_fault_point(std::string_view name);

}  // namespace skerry::internal

namespace skerry::sim {

/// Returns true if the simulation wants the caller to take its rare path now, such as an error or a very small batch.
/// The instance may also be killed or frozen here.
inline bool fault_point(std::string_view name) {
  return &internal::linked_fault_point != nullptr && internal::linked_fault_point(name);
}

}  // namespace skerry::sim
