// SPDX-License-Identifier: Apache-2.0
//
// Runs a service's program once with other arguments, in the service's environment: to ask for its description or its
// flags, and to migrate.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "platform/child/process.h"
#include "platform/terminal/terminal.h"
#include "skerry/process/internal/description.h"

namespace skerry::platform {

struct SideRunResult {
  ProcessExit exit = {};
  /// The end of its output.
  std::vector<std::string> lines = {};
  /// The line with its description, or empty.
  std::string description = {};
  /// A long line arrives in pieces.
  bool is_description_cut = false;

  bool has_printed(std::string_view text) const;
};

class SideRuns {
 public:
  explicit SideRuns(std::shared_ptr<Terminal> terminal) : terminal_(std::move(terminal)) {}

  /// The argument may be empty. With a label, the output is shown. Cancellation kills the process.
  Task<SideRunResult> run(ProcessOptions program, std::string argument, std::string label);
  /// For a program that has ProgramMarks::describes_itself.
  Task<skerry::internal::ProgramDescription> describe(ProcessOptions program, std::chrono::milliseconds timeout);
  /// The same, but it only checks that the program finds its libraries, and runs none of its main().
  Task<> try_loading(ProcessOptions program, std::chrono::milliseconds timeout);

 private:
  Task<SideRunResult> ask(ProcessOptions program, std::string question, std::chrono::milliseconds timeout);

  const std::shared_ptr<Terminal> terminal_;
};

}  // namespace skerry::platform
