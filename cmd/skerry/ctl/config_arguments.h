// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry ctl config`; see docs/build/configuration.md.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "platform/control/targets.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

enum class ConfigAction : std::uint8_t {
  kList,
  kGet,
  kHistory,
  kDiff,
  kStatus,
  kPut,
  kRollback,
  kDelete,
  kPurge,
  kGrayStart,
  kGraySet,
  kGrayPromote,
  kGrayAbort,
  kSchema,
  kKeygen,
  kEncrypt,
  kReencrypt,
  kExport,
  kImport,
};

struct ConfigArguments : platform::CtlOptions {
  ConfigAction action = ConfigAction::kList;
  /// [[NAMESPACE/]GROUP/]DATA_ID; or NAMESPACE[/GROUP[/DATA_ID]] for the commands that work on many documents.
  std::string name;
  /// The URL of the configuration centre; empty for etcd.
  std::string centre;
  /// "-" is standard input.
  std::string file;
  /// FIELD=VALUE of `set`, which is kPut with these in place of a file.
  std::vector<std::string> assignments;
  std::string format;
  std::string key_file;
  std::optional<std::int64_t> version;
  std::optional<std::int64_t> to_version;
  bool as_served = false;
  bool decrypt = false;

  std::string author;
  std::string comment;
  std::optional<std::int64_t> if_version;
  std::optional<std::int64_t> if_revision;
  bool force = false;
  bool dry_run = false;
  bool wait = false;
  int wait_seconds = 30;

  std::vector<std::string> instances;
  std::vector<std::string> tags;
  std::optional<int> percent;
  std::optional<bool> auto_rollback;
  std::optional<std::int64_t> min_requests;
  std::optional<double> max_error_increase;

  bool clear = false;
  std::string namespace_;
  std::string on_conflict = "fail";
};

/// Adds `config` to `ctl` and returns it. `add_shared` adds the options of CtlOptions to a subcommand.
CLI::App* add_config_command(CLI::App& ctl, ConfigArguments& arguments,
                             const std::function<void(CLI::App&)>& add_shared);

}  // namespace skerry::cmd
