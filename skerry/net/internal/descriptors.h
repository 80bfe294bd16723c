// SPDX-License-Identifier: Apache-2.0
//
// A process has a limited number of file descriptors. Its clients must not get them all, because it also needs some for
// its files, its databases and its own calls.
#pragma once

#include <cstddef>

namespace skerry::net::internal {

/// Raises the soft limit of the process to the hard one, up to 2^20, and returns the limit. Thread-safe.
std::size_t raise_descriptor_limit();

/// How many connections a server may accept in a process with this many descriptors. A quarter of them, and at most
/// 1,024, stay in reserve. Each connection counts twice, since its request may open a file or another connection.
std::size_t connections_within(std::size_t descriptors);

/// Raises the limit, and returns `wanted` or as many connections as the limit allows.
std::size_t affordable_connections(std::size_t wanted);

}  // namespace skerry::net::internal
