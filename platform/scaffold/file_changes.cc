// SPDX-License-Identifier: Apache-2.0
#include "platform/scaffold/file_changes.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <ranges>
#include <string_view>
#include <tuple>

#include "skerry/base/ids.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::scaffold {
namespace {

namespace fs = std::filesystem;

Error file_error(std::string_view verb, const fs::path& path) {
  const int cause = errno;
  return system_error(cause, fmt::format("cannot {} {}", verb, path.string()));
}

/// Everything that needs space is written before the first file is replaced, including what undoes a replacement.
class StagedFiles {
 public:
  Result<> stage(const fs::path& path, const FileChange& change) {
    if (!change.old_text) return create(path, change.text, nullptr);
    std::error_code failed;
    const fs::path target = fs::canonical(path, failed);
    struct stat status{};
    if (failed || ::stat(target.c_str(), &status) != 0) return fail(file_error("find", path));
    const std::string stem = target.string() + "." + random_id().substr(0, 8);
    const Replacement& files = replacements_.emplace_back(target, stem + ".new", stem + ".old");
    if (Result<> created = create(files.next, change.text, &status); !created) return created;
    return create(files.backup, *change.old_text, &status);
  }

  Result<> commit() {
    for (Replacement& files : replacements_) {
      if (std::rename(files.next.c_str(), files.target.c_str()) != 0) return fail(file_error("replace", files.target));
      files.is_done = true;
    }
    std::error_code ignored;
    for (const Replacement& files : replacements_) fs::remove(files.backup, ignored);
    return {};
  }

  void undo() {
    std::error_code ignored;
    for (const Replacement& files : replacements_) {
      if (files.is_done) fs::rename(files.backup, files.target, ignored);
    }
    for (const fs::path& path : created_ | std::views::reverse) fs::remove(path, ignored);
  }

 private:
  struct Replacement {
    fs::path target;
    fs::path next;
    fs::path backup;
    bool is_done = false;
  };

  Result<> create_parents(const fs::path& path) {
    const fs::path parent = path.parent_path();
    std::error_code ignored;
    if (parent.empty() || fs::is_directory(parent, ignored)) return {};
    if (Result<> created = create_parents(parent); !created) return created;
    if (::mkdir(parent.c_str(), 0777) != 0) return fail(file_error("create the directory", parent));
    created_.push_back(parent);
    return {};
  }

  /// `replaced` describes the file whose place this one will take, if any.
  Result<> create(const fs::path& path, std::string_view text, const struct stat* replaced) {
    if (Result<> created = create_parents(path); !created) return created;
    UniqueFd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, replaced != nullptr ? 0600 : 0666));
    if (!file) return fail(file_error("create", path));
    created_.push_back(path);
    while (!text.empty()) {
      const ssize_t written = ::write(file.get(), text.data(), text.size());
      if (written < 0) return fail(file_error("write", path));
      text.remove_prefix(static_cast<std::size_t>(written));
    }
    if (replaced != nullptr) {
      // Only root may keep another user's ownership, and some file systems have no permissions.
      std::ignore = ::fchown(file.get(), ::geteuid() == 0 ? replaced->st_uid : ::geteuid(), replaced->st_gid);
      std::ignore = ::fchmod(file.get(), replaced->st_mode);
      if (::fsync(file.get()) != 0) return fail(file_error("write", path));
    }
    if (::close(file.release()) != 0) return fail(file_error("write", path));
    return {};
  }

  std::vector<fs::path> created_;
  std::vector<Replacement> replacements_;
};

}  // namespace

Result<> apply_changes(const fs::path& directory, const std::vector<FileChange>& changes) {
  StagedFiles files;
  Result<> done;
  for (const FileChange& change : changes) {
    if (done) done = files.stage(directory / change.path, change);
  }
  if (done) done = files.commit();
  if (!done) files.undo();
  return done;
}

}  // namespace skerry::platform::scaffold
