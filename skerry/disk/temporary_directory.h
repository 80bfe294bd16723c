// SPDX-License-Identifier: Apache-2.0
//
// TemporaryDirectory creates a directory in the system's temporary directory and removes it, with its contents, in the
// destructor. For tests and tools.
//
//   disk::TemporaryDirectory directory;
//   open_store(directory.path() / "data");
#pragma once

#include <filesystem>
#include <string>

namespace skerry::disk {

class TemporaryDirectory {
 public:
  /// Aborts if the system's temporary directory is not writable.
  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;

  const std::filesystem::path& path() const { return path_; }
  /// Returns the path of `name` in this directory as a string.
  std::string path(const std::string& name) const { return (path_ / name).string(); }

 private:
  std::filesystem::path path_;
};

}  // namespace skerry::disk
