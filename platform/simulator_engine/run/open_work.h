// SPDX-License-Identifier: Apache-2.0
//
// Tells whether a system is at rest: all instances serve, and no event, task or saga is under way.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "platform/simulator_engine/run/cluster.h"

namespace skerry::platform::simulator {

struct OpenWork {
  /// The check that fails if it stays open.
  std::string check;
  std::string details;
};

std::optional<OpenWork> find_open_work(Stage& stage, Cluster& cluster, Broker& broker, DatabaseReader& reader);

/// Lets the runs of jobs end that have begun, so that one which a fault has cut short is repeated. A run may take long,
/// so it is no failure if settle_timeout passes first.
void await_begun_jobs(Stage& stage, DatabaseReader& reader, const std::vector<std::string>& services);

/// Lines on the calls that keep a system from settling. Empty without a story.
std::string describe_slow_tasks(const Stage& stage, Cluster& cluster);

}  // namespace skerry::platform::simulator
