// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl logs`. Searches and follows the logs on the collector's query port.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

inline constexpr std::size_t kMaxLogLinesShown = 100'000;

/// The filters are those of GET /api/logs; an empty one selects all.
struct LogsArguments : platform::CtlOptions {
  /// The URL of the query port. If empty, read from endpoints.json.
  std::string collector;
  std::vector<std::string> services;
  std::string instance;
  std::string level;
  std::vector<std::string> texts;
  /// KEY=VALUE.
  std::vector<std::string> fields;
  std::string trace;
  std::string since;
  std::string from;
  std::string to;
  std::size_t limit = 100;
  bool follow = false;
};

/// Prints the newest lines, oldest first. With `follow`, goes on until standard output is closed or a request fails.
Task<> run_logs_command(LogsArguments arguments);

}  // namespace skerry::cmd
