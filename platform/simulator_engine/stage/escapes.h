// SPDX-License-Identifier: Apache-2.0
//
// Code that goes around the library would make a run unrepeatable. In a program that links the simulator, the C
// library's functions for threads, clocks, sleeps, sockets, processes and writing files therefore end the run when a
// node calls them, and name the caller. Outside a node they work as usual.
#pragma once

#include <cstdint>

namespace skerry::platform::simulator {

/// From now on, getrandom() and OpenSSL's random bytes in a node follow from the seed.
void seed_secure_randomness(std::uint64_t seed);

/// From now on, getenv() looks at Node::environment first.
void give_nodes_own_variables();

}  // namespace skerry::platform::simulator
