// SPDX-License-Identifier: Apache-2.0
//
// The command line of alerting:
//
//   skerry ctl alerts [MATCHER...] [--details]
//   skerry ctl silences [list [MATCHER...] [--expired]]
//   skerry ctl silences add MATCHER... | expire ID...
#pragma once

#include <optional>

#include "cmd/skerry/ctl/alerts_command.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

/// The parser keeps references to this object, which must outlive it.
class AlertingCommands {
 public:
  /// Precondition: the parser has the command `ctl`.
  explicit AlertingCommands(CLI::App& app);
  AlertingCommands(const AlertingCommands&) = delete;
  AlertingCommands& operator=(const AlertingCommands&) = delete;

  /// If one of these commands was parsed, runs it and returns the exit code.
  std::optional<int> run() const;

 private:
  void add_alerts_and_silences(CLI::App& ctl);

  AlertArguments arguments_;
  CLI::App* alerts_ = nullptr;
  CLI::App* silences_ = nullptr;
};

}  // namespace skerry::cmd
