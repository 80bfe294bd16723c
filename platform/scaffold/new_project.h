// SPDX-License-Identifier: Apache-2.0
//
// `skerry new NAME` creates a project, usually with its first service. See docs/build/projects.md.
#pragma once

#include <filesystem>
#include <string>

#include "skerry/base/result.h"

namespace skerry::platform::scaffold {

struct NewOptions {
  /// The name of the service, its program and its directory.
  std::string name;
  /// "http", "grpc" or "events".
  std::string kind = "http";
  /// Where the build fetches Skerry if it is not installed. Both or neither.
  std::string git_url = {};
  std::string git_tag = {};
  /// Creates no service.
  bool is_empty = false;
};

/// Creates the directory `parent`/name, or fills it if it is empty. Overwrites nothing, and leaves nothing behind after
/// a failure. Errors: INVALID_ARGUMENT for an invalid option; ALREADY_EXISTS; those of the file system.
Result<> create_project(const NewOptions& options, const std::filesystem::path& parent);

/// What to tell the user after create_project() has succeeded.
std::string first_steps(const NewOptions& options);

}  // namespace skerry::platform::scaffold
