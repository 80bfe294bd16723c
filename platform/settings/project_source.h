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

/// Variables from an `env_file` that keep their values, whatever the file says later.
struct PinnedVariables {
  Variables values = {};
  /// Whether the file has no others, so that it is not read any more.
  bool are_all = true;
};

/// The source's layers as one document, in which each service has its pinned variables in its `env`. `of_services` has
/// one entry for each service.
Result<std::string> pinned_document(const ProjectSource& source, const PinnedVariables& of_project,
                                    const std::vector<PinnedVariables>& of_services);
/// The source of a project whose file has such a document, with the project's pinned variables. Blocks.
Result<ProjectSource> source_of_document(const std::string& path, const std::string& document, Variables pinned);

}  // namespace skerry::platform
