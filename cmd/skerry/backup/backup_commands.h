// SPDX-License-Identifier: Apache-2.0
//
// `skerry backup`, with its commands `list`, `verify`, `send` and `prune`, `skerry restore` and `skerry confirm`.
#pragma once

#include <optional>
#include <string>

#include "platform/backup/restic.h"
#include "platform/backup/take_backup.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

/// The parser keeps references to this object, which must outlive it.
class BackupCommands {
 public:
  explicit BackupCommands(CLI::App& app);
  BackupCommands(const BackupCommands&) = delete;
  BackupCommands& operator=(const BackupCommands&) = delete;

  /// If one of these commands was parsed, runs it and returns the exit code.
  std::optional<int> run() const;

 private:
  // Each returns the output.
  Result<std::string> dispatch() const;
  Result<std::string> take() const;
  Result<std::string> list() const;
  Result<std::string> confirm() const;
  Result<std::string> verify() const;
  Result<std::string> restore() const;
  Result<std::string> send() const;
  Result<std::string> prune() const;
  Result<platform::backup::Restic> find_restic() const;

  CLI::App* backup_;
  CLI::App* restore_;
  CLI::App* confirm_;
  platform::backup::BackupOptions options_;
  std::string path_;
  std::string data_;
  std::string lock_timeout_;
  std::string stall_timeout_;
  bool uses_restic_ = false;
  bool json_ = false;
};

}  // namespace skerry::cmd
