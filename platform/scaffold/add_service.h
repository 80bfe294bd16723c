// SPDX-License-Identifier: Apache-2.0
//
// `skerry add NAME` adds a service to an existing project. See docs/build/projects.md.
#pragma once

#include <filesystem>
#include <string>

#include "skerry/base/result.h"

namespace skerry::platform::scaffold {

struct AddOptions {
  std::string name;
  /// "http", "grpc" or "events".
  std::string kind = "http";
  /// Leaves skerry.yaml and CMakeLists.txt to the user.
  bool no_edit = false;
};

/// Adds the service to the project whose skerry.yaml is in the absolute path `directory` or nearest above it, and
/// returns the next steps. Overwrites nothing, and changes nothing if it fails. Errors: INVALID_ARGUMENT for an invalid
/// option; NOT_FOUND without a project; ALREADY_EXISTS; FAILED_PRECONDITION, with the lines to add, if a file cannot be
/// edited safely; those of the file system.
///
/// Edited files keep their comments, layout, line endings and permissions, and a symbolic link stays one. Not safe to
/// edit are a list that a YAML alias shares, and a file that is read-only, has a hard link or is in UTF-16.
Result<std::string> add_service(const AddOptions& options, const std::filesystem::path& directory);

}  // namespace skerry::platform::scaffold
