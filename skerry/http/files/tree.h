// SPDX-License-Identifier: Apache-2.0
//
// FileTree opens files inside one directory and prevents path traversal.
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/unique_fd.h"
#include "skerry/http/files.h"
#include "skerry/http/files/open_beneath.h"

namespace skerry::http::internal {

struct OpenFile {
  UniqueFd fd;
  struct stat status = {};

  bool is_folder() const { return S_ISDIR(status.st_mode); }
};

/// Returns the sorted directory entries; subdirectories have a trailing '/'. Blocks.
Result<std::vector<std::string>> list_folder(const OpenFile& folder, bool hidden);

class FileTree {
 public:
  FileTree(std::filesystem::path root, SymbolicLinks links) : root_(std::move(root)), links_(links) {}

  /// Opens a file or directory. `path` is relative and '/'-separated, or empty for the root. NOT_FOUND if it is
  /// missing, of another type, unreadable or outside the root. Never blocks the worker on disk I/O.
  Task<OpenFile> open(std::string path) const;

 private:
  Result<OpenFile> open_now(const std::string& path, WaitForDisk wait) const;

  std::filesystem::path root_;
  SymbolicLinks links_;
};

}  // namespace skerry::http::internal
