// SPDX-License-Identifier: Apache-2.0
//
// Measures a server's resident memory per idle HTTP/1.1 connection after one request, as the slope between 1,000 and
// 15,000 connections.
#pragma once

#include <string>
#include <vector>

#include "bench/support/report.h"

namespace skerry::bench {

/// Starts our server, Go's and nginx by themselves, so that nothing was allocated before. The two commands are of
/// servers that answer GET /ok. Needs 16,000 file descriptors.
std::vector<Measurement> compare_idle_connections(const std::vector<std::string>& ours,
                                                  const std::vector<std::string>& go);

}  // namespace skerry::bench
