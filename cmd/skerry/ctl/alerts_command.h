// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl alerts` and `skerry ctl silences`. They use Alertmanager's API on the collector's query port. Each
// returns what to print.
#pragma once

#include <string>
#include <vector>

#include "platform/control/targets.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct AlertArguments : platform::CtlOptions {
  /// The URL of the query port. If empty, read from endpoints.json.
  std::string collector;
  /// Matchers, or the IDs of the silences to expire.
  std::vector<std::string> words;
  /// Whether to show the annotations of alerts, and expired silences.
  bool details = false;
  bool expired = false;
  std::string duration = "1h";
  std::string author;
  std::string comment;
};

Task<std::string> list_alerts(AlertArguments arguments);
Task<std::string> list_silences(AlertArguments arguments);
Task<std::string> add_silence(AlertArguments arguments);
Task<std::string> expire_silences(AlertArguments arguments);

}  // namespace skerry::cmd
