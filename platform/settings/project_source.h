// SPDX-License-Identifier: Apache-2.0
//
// Makes one document of a project file, its overlays and the variables of its `env_file`. Every reader of a project
// file starts here, so that all commands see the same project.
#pragma once

#include <string>
#include <vector>

#include "platform/settings/env_file.h"
#include "skerry/base/result.h"

namespace skerry::platform {

/// The names of the overlays, separated by commas. `--overlay` sets it.
inline constexpr const char* kOverlayVariable = "SKERRY_OVERLAY";

struct ProjectLayer {
  std::string path;
  std::string text;
};

/// May hold secrets.
struct ProjectSource {
  /// YAML. Without overlays and variables, the project file as it is.
  std::string text = {};
  /// The project file, and then its overlays.
  std::vector<ProjectLayer> layers = {};
  /// The paths of the layers and of `env_file`, including optional files that do not exist.
  std::vector<std::string> files = {};
  Variables variables = {};

  /// Puts the file, the line and the column before each message that begins with the path of a key.
  std::vector<std::string> locate(const std::vector<std::string>& messages) const;
  /// The same as one text, without a final line ending.
  std::string located_lines(const std::vector<std::string>& messages) const;
};

/// Without `reads_variables`, the files of `env_file` are only listed. Errors name the file. Blocks.
Result<ProjectSource> read_project_source(const std::string& path, bool reads_variables = true);

/// Returns the source's document without the keys `env_file`. Each service gains those of its `variables`, which are
/// in the order of the services, that its `env` lacks. With the source's own variables, the text means the same without
/// those files.
Result<std::string> without_env_files(const ProjectSource& source, const std::vector<Variables>& variables);

}  // namespace skerry::platform
