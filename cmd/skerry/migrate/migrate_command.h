// SPDX-License-Identifier: Apache-2.0
//
// `skerry migrate`.
#pragma once

#include <string>
#include <vector>

#include "platform/data_move/platform_line.h"
#include "platform/supervisor/dev_options.h"

namespace skerry::cmd {

/// The end of the help.
inline constexpr const char* kMigrateNotes = R"(
All targets are checked before anything is written, and one with other data is refused. After a failure, run
the same command again. If the old system has run since a move, delete the topics, groups and keys, and pass
--replace. The exit code is 0 if both sides are equal, 2 for a mistake in the command line or the project
file, and 1 otherwise.

Rights: the services' own PostgreSQL user; Create, Write, Read, Delete, DescribeConfigs and AlterConfigs on
the topics, and Read on the groups; read and write on etcd's keys.

Databases:
- Each program creates its tables with --migrate-only, which runs no hooks. If a service creates tables in
  on_start or fill_once, first run the system once on PostgreSQL with an empty data directory and no other
  external engine, and then pass --replace.
- SQLite's rows replace those that migrations insert. Triggers do not fire, foreign keys are checked
  afterwards, and identity columns continue after the highest key. A table or column that only SQLite has is
  refused.
- A value that PostgreSQL would cut, round or misread is refused with its row; a dry run cannot check that.
  Times are rounded to microseconds, and are UTC if they have no zone. real keeps only six digits.
- On PostgreSQL, --timeout applies only to connecting and to locks.

Events:
- Topics keep their partitions and settings, and groups their positions. A topic without retention.ms gets
  seven days. A header without a value becomes empty, and a timestamp of 0 becomes 1 ms.
- Records keep their offsets, unless compaction has left gaps. Skerry then translates the offsets that it
  stores, but not those in MySQL or your own. If a database that stays behind names such a record, the move
  is refused.

Not moved: keys with a lease, earlier revisions, users and roles, telemetry, and SQLite files that a program
opens by itself. Roll back a configuration that a service rejects before the move.)";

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
