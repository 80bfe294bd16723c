// SPDX-License-Identifier: Apache-2.0
//
// The variables that belong to a release. They are stored as written, and their references are expanded whenever a
// process starts. No message quotes a value.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "platform/settings/env_file.h"
#include "skerry/base/json.h"

namespace skerry::platform::release {

/// Of all variables of one release, as JSON.
inline constexpr std::size_t kMaxSettingsBytes = std::size_t{128} << 10;

/// The flags of `skerry ctl release`.
struct SettingsFlags {
  std::vector<std::string> files = {};
  /// NAME=VALUE. They override the files.
  std::vector<std::string> assignments = {};
  std::vector<std::string> unset = {};
  /// The names whose values may be stored although they look like secrets.
  std::vector<std::string> not_secret = {};

  bool empty() const { return files.empty() && assignments.empty() && unset.empty(); }
};

/// How a release's variables differ from those of the release before it.
struct SettingsChange {
  Variables set = {};
  std::vector<std::string> unset = {};
};
BOOST_DESCRIBE_STRUCT(SettingsChange, (), (set, unset))

/// INVALID_ARGUMENT for a value that looks like a secret. Blocks.
Result<SettingsChange> read_settings(const SettingsFlags& flags);
/// Returns the name of a new file in the data directory, which the caller removes. Blocks.
Result<std::string> stage_settings(const SettingsChange& change, const std::filesystem::path& data);
Result<SettingsChange> read_staged_settings(const std::filesystem::path& file);

/// INVALID_ARGUMENT for a variable that only the project file may set.
Result<Variables> apply_settings(Variables variables, const SettingsChange& change);

}  // namespace skerry::platform::release
