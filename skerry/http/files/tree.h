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

namespace skerry::http::internal {

struct OpenFile {
  UniqueFd fd;
  struct stat status = {};

  bool is_folder() const { return S_ISDIR(status.st_mode); }
};

/// Names in a folder, those of folders with a '/' behind them, sorted. Blocks.
Result<std::vector<std::string>> list_folder(const OpenFile& folder, bool hidden);

class FileTree {
 public:
  FileTree(std::filesystem::path root, SymbolicLinks links) : root_(std::move(root)), links_(links) {}

  /// A file or a folder. `path` is relative: names with '/' between them, or empty for the root. NOT_FOUND for what is
  /// not there, is neither of the two, may not be read, or is outside. Never waits for the disk on the worker.
  Task<OpenFile> open(std::string path) const;

 private:
  enum class Wait : std::uint8_t { kNo, kYes };
  Result<OpenFile> open_now(const std::string& path, Wait wait) const;

  std::filesystem::path root_;
  SymbolicLinks links_;
};

}  // namespace skerry::http::internal
