// SPDX-License-Identifier: Apache-2.0
//
// Runs the program restic on one repository. The repository and its credentials reach restic only through its own
// environment variables. An error is one line, with the cause and the next step, and without those credentials.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "platform/backup/files.h"
#include "platform/child/process.h"
#include "platform/supervisor/dev_settings.h"

namespace skerry::platform::backup {

struct ResticOptions {
  /// All of them, such as PATH and RESTIC_REPOSITORY.
  Environment variables;
  /// Where relative paths in the variables start from.
  Path folder = ".";
  /// restic is killed when it has read and written next to nothing for this long.
  std::chrono::milliseconds stall_timeout = kResticStallTimeout;
};

/// For `backup.restic`, which must be set. Reads the files of its secrets again, so it blocks.
ResticOptions restic_options(const DevSettings& settings);

class Restic {
 public:
  /// Blocks. Fails if the program is missing, or the variables name no repository.
  static Result<Restic> find(ResticOptions options);

  /// Without it, restic keeps no cache, because a service's user may have no home directory.
  void use_cache(const Path& folder);
  /// Returns the output, in which a long line is split. Removes the locks of dead processes if one is in the way.
  Task<std::vector<std::string>> run(std::vector<std::string> arguments, Path working_directory = {}) const;

  /// The repository, without a password.
  std::string name() const { return without_credentials(variable_in(options_.variables, "RESTIC_REPOSITORY")); }
  /// This machine's name in the snapshots.
  std::string host() const;

 private:
  Restic(std::string program, ResticOptions options) : program_(std::move(program)), options_(std::move(options)) {}

  Task<std::vector<std::string>> run_once(std::vector<std::string> arguments, Path working_directory) const;
  Result<> give_to_owner() const;
  Error explain(const Result<ProcessExit>& exit, const std::vector<std::string>& lines) const;
  std::string without_credentials(std::string text) const;

  std::string program_;
  ResticOptions options_;
};

}  // namespace skerry::platform::backup
