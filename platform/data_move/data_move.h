// SPDX-License-Identifier: Apache-2.0
//
// Moves the data of a stopped system to external engines, and compares both sides (docs/operate/engines.md). The
// source is only read. The targets are the only record of progress, so a run can be repeated after any failure.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "platform/data_move/platform_line.h"
#include "platform/data_move/report.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/async/task.h"

namespace skerry::platform::data_move {

struct MigrationOptions {
  Targets targets = {};
  /// Checks both sides and writes nothing.
  bool dry_run = false;
  /// Rows that the services' schemas already hold are deleted.
  bool replaces_rows = false;
  /// By service, where the schema does not have the name of the SQLite file.
  std::map<std::string, std::string> schemas = {};
  /// By service.
  std::map<std::string, std::set<std::string>> skipped_tables = {};
  /// How long a target may take to answer.
  std::chrono::milliseconds timeout{30'000};
};

/// Checks all targets before it writes to any. Blocks its worker while it reads the source, so give it a runtime of its
/// own, with one worker. INVALID_ARGUMENT is a mistake in the options.
Task<> migrate(DevSettings settings, MigrationOptions options, Report report);

}  // namespace skerry::platform::data_move
