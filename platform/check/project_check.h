// SPDX-License-Identifier: Apache-2.0
//
// The check of a project file that `skerry check`, `dev` and `deploy` share. It starts nothing and uses no network.
#pragma once

#include <string>

#include "platform/project/project_file.h"
#include "platform/supervisor/dev_options.h"

namespace skerry::platform {

struct CheckOptions {
  /// kEverything, or kManifests, which leaves out what needs the secrets and directories of the place where it runs.
  ProjectUse use = ProjectUse::kEverything;
  /// Set by `skerry dev`. The keys that its flags override are not checked.
  const DevOptions* flags = nullptr;
};

/// Like examine_project_file(), but also builds the gateway's stages, which loads its keys and certificates, and reads
/// the rule files. Each warning begins with its file, line and column. Call it outside a task.
Result<ExaminedProject> check_project(const std::string& path, const CheckOptions& options = {});

/// Like check_project(), but fails with a line for each mistake.
Result<ProjectFile> read_checked_project(const std::string& path, const CheckOptions& options);

}  // namespace skerry::platform
