// SPDX-License-Identifier: Apache-2.0
//
// `skerry db open` and `skerry db reset`.
#pragma once

#include <optional>
#include <string>

#include "platform/database/dev_database.h"
#include "platform/supervisor/dev_options.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

/// The parser keeps references to this object, which must outlive it.
class DbCommand {
 public:
  explicit DbCommand(CLI::App& app);
  DbCommand(const DbCommand&) = delete;
  DbCommand& operator=(const DbCommand&) = delete;

  /// If one of these commands was parsed, runs it and returns the exit code.
  std::optional<int> run() const;

 private:
  Result<> dispatch() const;
  Result<> reset(const platform::database::DevDatabase& database) const;

  CLI::App* command_;
  platform::DevOptions system_;
  std::string service_;
  std::string schema_;
  bool may_be_shared_ = false;
  bool is_local_ = false;
  bool keeps_copy_ = true;
};

}  // namespace skerry::cmd
