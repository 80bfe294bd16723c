// SPDX-License-Identifier: Apache-2.0
//
// Finds in the metrics what is about to run out: descriptors, memory, the pools of connections and of threads, and the
// machine's processors.
#pragma once

#include <chrono>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/query_proxy.h"
#include "platform/dashboard/overview/overview.h"

namespace skerry::platform::dashboard {

inline constexpr std::string_view kStarvedMachine = "machine/processors";

Task<std::vector<Problem>> find_saturation(QueryProxy* query, std::chrono::milliseconds scrape_interval);

/// A starved machine is the origin if it slows several services down. If only one waits, it is only a doubt, because
/// that service may wait for another reason, or be what starves the machine. If none waits, the machine is only busy.
/// Pure.
void weigh_starvation(OverviewFacts& facts);

}  // namespace skerry::platform::dashboard
