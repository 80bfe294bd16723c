// SPDX-License-Identifier: Apache-2.0
//
// Tells whether a system is at rest: all instances serve, and no event, task or saga is under way.
#pragma once

#include <optional>
#include <string>

#include "platform/simulator/run/cluster.h"

namespace skerry::platform::simulator {

struct OpenWork {
  /// The check that fails if it stays open.
  std::string check;
  std::string details;
};

std::optional<OpenWork> find_open_work(Stage& stage, Cluster& cluster, Broker& broker, DatabaseReader& reader);

}  // namespace skerry::platform::simulator
