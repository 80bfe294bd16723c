// SPDX-License-Identifier: Apache-2.0
//
// The call and the answer of the collector's POST /api/alerts/watcher, by which the dashboard says where it is and
// learns whether and when to report problems.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform {

struct WatchCall {
  std::string url;
};
BOOST_DESCRIBE_STRUCT(WatchCall, (), (url))

/// The fields are the settings under telemetry.alerts.problems, and the external labels.
struct WatchOrders {
  bool enabled = false;
  std::int64_t interval_ms = 0;
  std::int64_t for_ms = 0;
  std::int64_t notice_for_ms = 0;
  std::string url = {};
  std::map<std::string, std::string> labels = {};
  std::vector<std::string> ignore = {};
  /// Which receiver takes no messages, and why.
  std::string failure = {};
};
BOOST_DESCRIBE_STRUCT(WatchOrders, (), (enabled, interval_ms, for_ms, notice_for_ms, url, labels, ignore, failure))

}  // namespace skerry::platform
