// SPDX-License-Identifier: Apache-2.0
//
// What a program's file tells without being run, as for a program of an earlier release or for another machine.
#pragma once

#include <string>

#include "skerry/base/result.h"

namespace skerry::platform {

struct ProgramMarks {
  /// It calls Service::schedule somewhere.
  bool has_jobs = false;
  /// See skerry/process/internal/description.h.
  bool describes_itself = false;
};

/// Blocks.
Result<ProgramMarks> read_program_marks(const std::string& path);

}  // namespace skerry::platform
