// SPDX-License-Identifier: Apache-2.0
//
// `skerry migrate`.
#pragma once

#include <string>
#include <vector>

#include "platform/data_move/platform_line.h"
#include "platform/supervisor/dev_options.h"

namespace skerry::cmd {

struct MigrateCommand {
  /// The project file, the data directory, and the settings for TLS and Kafka's clients.
  platform::DevOptions system = {.project_file = "skerry.yaml"};
  platform::data_move::Targets targets = {};
  bool dry_run = false;
  bool replaces_rows = false;
  /// SERVICE=SCHEMA
  std::vector<std::string> schemas = {};
  /// SERVICE.TABLE
  std::vector<std::string> skipped_tables = {};
  std::string timeout = "30s";
};

/// Returns the exit code.
int run_migrate(const MigrateCommand& command);

}  // namespace skerry::cmd
