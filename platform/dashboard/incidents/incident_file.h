// SPDX-License-Identifier: Apache-2.0
//
// IncidentFile keeps a tracker's incidents across a restart. Its calls must not overlap.
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "platform/dashboard/incidents/incident_tracker.h"

namespace skerry::platform::dashboard {

class IncidentFile {
 public:
  /// With an empty path, incidents are kept only in memory.
  explicit IncidentFile(std::filesystem::path path) : path_(std::move(path)) {}

  /// Only the first call returns anything. A file that cannot be read counts as empty, and sets error().
  Task<IncidentRecord> load();
  /// Writes when an incident has opened, grown or ended, and not for every figure in its texts.
  Task<> save(const IncidentTracker* tracker);
  /// Why the last reading or writing has failed.
  const std::string& error() const { return error_; }

 private:
  const std::filesystem::path path_;
  bool is_loaded_ = false;
  std::string stored_outline_;
  std::string error_;
};

}  // namespace skerry::platform::dashboard
