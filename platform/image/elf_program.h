// SPDX-License-Identifier: Apache-2.0
//
// Reads what an image must know of an executable.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform::image {

struct ElfProgram {
  /// As an image names it: "amd64" or "arm64".
  std::string architecture;
  /// The path of the dynamic loader. Empty for a static program.
  std::string loader = {};
};

/// Fails with INVALID_ARGUMENT for a script, a file that is cut short, and any other architecture.
Result<ElfProgram> read_elf_program(std::string_view bytes);

}  // namespace skerry::platform::image
