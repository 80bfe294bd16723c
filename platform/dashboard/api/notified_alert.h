// SPDX-License-Identifier: Apache-2.0
//
// An alert as Alertmanager's API lists it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::dashboard {

using AlertLabels = std::map<std::string, std::string>;

struct NotifiedStatus {
  std::vector<std::string> silencedBy = {};
  std::vector<std::string> inhibitedBy = {};
  std::vector<std::string> mutedBy = {};
};
BOOST_DESCRIBE_STRUCT(NotifiedStatus, (), (silencedBy, inhibitedBy, mutedBy))

/// An entry of /api/v2/alerts.
struct NotifiedAlert {
  std::string fingerprint;
  AlertLabels labels = {};
  AlertLabels annotations = {};
  std::string startsAt = {};
  NotifiedStatus status = {};

  /// "firing", "silenced", "inhibited" or "muted".
  std::string state() const {
    return !status.silencedBy.empty()    ? "silenced"
           : !status.inhibitedBy.empty() ? "inhibited"
           : !status.mutedBy.empty()     ? "muted"
                                         : "firing";
  }
};
BOOST_DESCRIBE_STRUCT(NotifiedAlert, (), (fingerprint, labels, annotations, startsAt, status))

}  // namespace skerry::platform::dashboard
