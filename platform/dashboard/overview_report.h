// SPDX-License-Identifier: Apache-2.0
//
// The results of /api/overview, /api/search and /api/changes, as the dashboard returns them and `skerry ctl` reads
// them. docs/reference/dashboard-api.md describes the fields.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"

namespace skerry::platform::dashboard {

struct ServiceSummary {
  std::string name;
  std::string state;
  bool healthy = true;
};
BOOST_DESCRIBE_STRUCT(ServiceSummary, (), (name, state, healthy))

struct FiringAlert {
  std::string id;
  std::map<std::string, std::string> labels = {};
  std::map<std::string, std::string> annotations = {};
  std::string since = {};
  /// Silenced or inhibited.
  bool suppressed = false;
};
BOOST_DESCRIBE_STRUCT(FiringAlert, (), (id, labels, annotations, since, suppressed))

struct Overview {
  /// "All 7 services are healthy", "3 problems".
  std::string summary;
  /// Worst first.
  std::vector<Problem> problems = {};
  /// By name.
  std::vector<ServiceSummary> services = {};
  std::vector<FiringAlert> alerts = {};
};
BOOST_DESCRIBE_STRUCT(Overview, (), (summary, problems, services, alerts))

struct SearchResults {
  /// Exact hits first.
  std::vector<SearchHit> hits = {};
  /// The parts of the platform that could not be searched, with the reason.
  std::vector<std::string> failures = {};
};
BOOST_DESCRIBE_STRUCT(SearchResults, (), (hits, failures))

struct Change {
  std::string time;
  std::string actor = {};
  /// The client's IP address.
  std::string address = {};
  std::string what = {};
  /// The method and path.
  std::string request = {};
  /// Why the change failed.
  std::optional<std::string> error = {};
};
BOOST_DESCRIBE_STRUCT(Change, (), (time, actor, address, what, request, error))

struct ChangeList {
  std::vector<Change> changes;
};
BOOST_DESCRIBE_STRUCT(ChangeList, (), (changes))

}  // namespace skerry::platform::dashboard
