// SPDX-License-Identifier: Apache-2.0
//
// Replaces a small file as a whole, so that neither a reader nor a crash finds half of it.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "skerry/base/ids.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::disk::internal {

/// Creates the file's directory if it is missing. Several processes may replace the same file. Blocks.
inline Result<> replace_file(const std::filesystem::path& path, std::string_view bytes) {
  PosixDisk disk;
  if (path.has_parent_path()) {
    if (Result<> created = disk.create_directories(path.parent_path().string()); !created) return created;
  }
  const std::string temporary = path.string() + "." + random_id().substr(0, 8);
  Result<std::unique_ptr<File>> file = disk.create(temporary);
  if (!file) return fail(std::move(file));
  Result<> written = (*file)->append(bytes);
  if (written) written = (*file)->sync();
  if (written) written = disk.rename(temporary, path.string());
  if (!written) (void)disk.remove(temporary);
  return written;
}

}  // namespace skerry::disk::internal
