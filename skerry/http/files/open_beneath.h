// SPDX-License-Identifier: Apache-2.0
//
// Opens a path inside a directory, with openat2(2) where the kernel has it, and otherwise name by name.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include "skerry/base/unique_fd.h"
#include "skerry/http/files.h"

namespace skerry::http::internal {

enum class WaitForDisk : std::uint8_t { kNo, kYes };

/// Opens for reading. The error is an errno; EAGAIN means that the call would have to wait for the disk.
std::expected<UniqueFd, int> open_beneath(const char* root, const std::string& path, SymbolicLinks links,
                                          WaitForDisk wait);

}  // namespace skerry::http::internal
