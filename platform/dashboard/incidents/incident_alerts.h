// SPDX-License-Identifier: Apache-2.0
//
// Words incidents as alerts for Alertmanager's API. A message leaves the system, so its texts lose their secrets. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/overview_report.h"

namespace skerry::platform::dashboard {

struct IncidentAlert {
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> annotations = {};
  std::string startsAt = {};
  std::string endsAt = {};
  std::string generatorURL = {};
};
BOOST_DESCRIBE_STRUCT(IncidentAlert, (), (labels, annotations, startsAt, endsAt, generatorURL))

struct AlertStyle {
  /// The dashboard's, without a slash at its end.
  std::string url = {};
  std::map<std::string, std::string> labels = {};
  std::vector<std::string> secrets = {};
};

/// The labels stay the same for as long as the incident is open. `expires` is the end of one that has not ended.
IncidentAlert alert_of(const Incident& incident, const AlertStyle& style, const std::string& expires);

}  // namespace skerry::platform::dashboard
