// SPDX-License-Identifier: Apache-2.0
//
// Gathers the files of an image from this machine. Everything here blocks.
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "platform/image/elf_program.h"
#include "platform/image/tar.h"
#include "skerry/base/result.h"

namespace skerry::platform::image {

inline constexpr const char* kLibraryFolder = "/usr/lib";
inline constexpr const char* kAuthoritiesFile = "/etc/ssl/certs/ca-certificates.crt";
inline constexpr std::size_t kMaxLayerFiles = 20'000;

/// Takes only as much memory as the file needs. RESOURCE_EXHAUSTED if it has more than `max_bytes`.
Result<std::string> read_layer_file(const std::filesystem::path& path, std::size_t max_bytes = kMaxLayerBytes);

/// Copies a file or a directory to the absolute path `to`. Follows links, and makes everything readable for all users.
Result<> copy_into(Files& files, const std::filesystem::path& from, const std::filesystem::path& to);

/// The user, /data, /tmp, the CA certificates and the time zones. Adds a warning for what this machine lacks.
Result<Files> base_files(std::set<std::string>& warnings);

/// The program's loader, and the libraries that this loader finds for it. `bytes` is the content of `path`.
Result<Files> libraries_of(const std::string& path, std::string_view bytes, const ElfProgram& program,
                           std::set<std::string>& warnings);

}  // namespace skerry::platform::image
