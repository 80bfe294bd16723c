// SPDX-License-Identifier: Apache-2.0
//
// The file operations that backing up and restoring share. All of them block.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/disk/disk.h"

namespace skerry::platform::backup {

using Path = std::filesystem::path;

struct Content {
  std::uint64_t bytes = 0;
  /// In hexadecimal.
  std::string sha256;
};

std::string sha256_of(std::string_view bytes);

/// Reads the first `bytes`, and writes them durably to the new file `copy` unless that is empty.
Result<Content> read_content(const disk::Reader& source, std::uint64_t bytes, const Path& copy = {});
/// The same for a whole regular file.
Result<Content> read_content(const Path& source, const Path& copy = {});

/// For many small files, which are durable only after sync_file_system().
Result<Content> copy_unsynced(const Path& source, const Path& copy);
Result<> sync_file_system(const Path& folder);

/// Leads to the open file, even after that has been replaced or removed.
Path path_of_descriptor(int descriptor);

/// Makes a file that another library has written durable.
Result<> sync_gradually(const Path& file);

/// The sorted names of everything in the folder.
Result<std::vector<std::string>> names_in(const Path& folder);
/// Creates missing parents too. If the folder is new, only its owner may enter it.
Result<> make_private_folder(const Path& folder);
/// Root gives `path`, with all that is in it, to the owner of the folder that it is in, since that user's system must
/// be able to use it. For other users, this does nothing.
Result<> adopt_owner(const Path& path);
/// make_private_folder(), and adopt_owner() for what is new.
Result<> make_owned_folder(const Path& folder);
Result<> remove_tree(const Path& path);
/// Absolute, without links, and without a final slash. The path need not exist.
Path resolved(const Path& path);
/// Compares the paths as they are written.
bool lies_within(const Path& path, const Path& folder);

/// Fails unless `bytes` fit into the folder with room to spare for a system that runs on the same disk.
Result<> check_space(const Path& folder, std::uint64_t bytes);
/// "1.5 MiB"
std::string mebibytes(std::uint64_t bytes);

}  // namespace skerry::platform::backup
