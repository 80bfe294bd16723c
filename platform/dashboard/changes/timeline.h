// SPDX-License-Identifier: Apache-2.0
//
// Merges what is known about changes into one timeline, in which each change appears once. Pure.
//
// There are four sources: the requests to the dashboard's API, the registry's history of the configuration, the notes
// that commands leave in the registry, and the log lines with the field `change`, by which the supervisor, the gateway
// and the services report what they did.
#pragma once

#include <array>
#include <chrono>
#include <string_view>
#include <vector>

#include "platform/dashboard/api/stored_lines.h"
#include "platform/dashboard/incident_report.h"
#include "platform/dashboard/overview_report.h"
#include "platform/dashboard/registry_changes.h"
#include "skerry/config/history.h"

namespace skerry::platform::dashboard {

/// The values of the field `change`. "start" and "stop" are about one instance, and become one of the others.
inline constexpr std::array<std::string_view, 8> kLoggedChanges{"release", "restart", "crash", "config",
                                                                "routes",  "scaling", "start", "stop"};
/// Reports that follow each other within this time may be about the same change.
inline constexpr std::chrono::seconds kSameChangeTime{30};

struct TimelineFacts {
  std::vector<Change> requests = {};
  std::vector<config::Change> documents = {};
  std::vector<StoredLine> lines = {};
  std::vector<RegistryChange> commands = {};
};

/// Newest first.
std::vector<TimelineEntry> timeline_of(const TimelineFacts& facts);

}  // namespace skerry::platform::dashboard
