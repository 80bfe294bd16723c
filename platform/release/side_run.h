// SPDX-License-Identifier: Apache-2.0
//
// Runs a service's program once with other arguments, in the service's environment: to ask for its flags, and to
// migrate.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "platform/supervisor/process.h"
#include "platform/terminal/terminal.h"

namespace skerry::platform::release {

struct SideRunResult {
  ProcessExit exit = {};
  /// The end of its output.
  std::vector<std::string> lines = {};

  bool has_printed(std::string_view text) const;
};

class SideRuns {
 public:
  explicit SideRuns(std::shared_ptr<Terminal> terminal) : terminal_(std::move(terminal)) {}

  /// With a label, the output is shown. Cancellation kills the process.
  Task<SideRunResult> run(ProcessOptions program, std::string argument, std::string label);
  bool owns(pid_t pid) const { return running_.contains(pid); }

 private:
  const std::shared_ptr<Terminal> terminal_;
  std::set<pid_t> running_;
};

}  // namespace skerry::platform::release
