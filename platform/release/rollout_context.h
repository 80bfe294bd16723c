// SPDX-License-Identifier: Apache-2.0
//
// What the rollouts of all services share. It outlives them.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "platform/supervisor/side_run.h"
#include "platform/supervisor/supervisor.h"
#include "skerry/async/sync.h"

namespace skerry::platform::release {

struct RolloutContext {
  Supervisor& supervisor;
  std::shared_ptr<Terminal> terminal;
  std::filesystem::path data;
  SideRuns side_runs;
  Endpoints endpoints = {};
  /// For the collector's query port, or empty.
  std::string query_token = {};
  /// Keeps the writes of ledgers in order.
  Mutex saving = {};
};

}  // namespace skerry::platform::release
