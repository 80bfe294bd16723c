// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl query` evaluates PromQL, and `skerry ctl delete-series` deletes what selectors match, on the collector's
// query port or on any server with Prometheus's API.
#pragma once

#include <string>
#include <vector>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct QueryArguments : platform::CtlOptions {
  /// The URL of the query port. If empty, read from endpoints.json.
  std::string collector;
  std::string expression;
  /// The evaluation time, or the end of the range. Empty: now.
  std::string time;
  /// The length of the range. Empty: an instant query.
  std::string since;
  /// Empty: a step that gives a screenful of values.
  std::string step;
};

struct DeleteSeriesArguments : platform::CtlOptions {
  std::string collector;
  std::vector<std::string> selectors;
  /// Empty: unbounded.
  std::string from;
  std::string to;
  /// Only lists the series.
  bool dry_run = false;
};

/// These run the command and append to `output`, which must outlive the task.
Task<> run_query_command(QueryArguments arguments, std::string& output);
Task<> run_delete_series_command(DeleteSeriesArguments arguments, std::string& output);

}  // namespace skerry::cmd
