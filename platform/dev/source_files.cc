// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/source_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace skerry::platform {
namespace {

// Other files are left out so that the build's outputs and an editor's backups do not start a build.
constexpr std::string_view kSourceEndings[] = {
    ".c",   ".cc",  ".cpp",   ".cxx", ".cppm", ".h",     ".hh",      ".hpp",           ".hxx",
    ".inc", ".ipp", ".proto", ".sql", ".in",   ".cmake", "Makefile", "CMakeLists.txt", "CMakePresets.json"};

bool is_source_name(const std::string& name) {
  return std::ranges::any_of(kSourceEndings, [&](std::string_view ending) { return name.ends_with(ending); });
}

bool is_output_directory(const std::filesystem::path& directory) {
  // `skerry add build` writes a service into a directory of that name.
  return (directory.filename() == "build" && !stamp_of(directory / "service.h")) ||
         directory.filename() == "node_modules" || stamp_of(directory / "CMakeCache.txt").has_value();
}

}  // namespace

std::optional<FileStamp> stamp_of(const std::filesystem::path& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
  return FileStamp{static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_mtim.tv_sec,
                   status.st_mtim.tv_nsec};
}

Result<SourceFiles> list_source_files(const std::vector<std::filesystem::path>& paths, std::size_t max_entries) {
  SourceFiles files;
  std::vector<std::filesystem::path> directories;
  for (const std::filesystem::path& path : paths) {
    if (const auto stamp = stamp_of(path)) {
      files.emplace(path, *stamp);
    } else {
      directories.push_back(path);
    }
  }
  for (std::size_t entries = 0; !directories.empty();) {
    const std::filesystem::path directory = std::move(directories.back());
    directories.pop_back();
    // An entry may vanish at any moment, so errors only end the listing of one directory.
    std::error_code failed;
    for (std::filesystem::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed)) {
      if (++entries > max_entries) {
        return fail(Error::resource_exhausted("more than {} files to watch; list the source directories in `watch`",
                                              max_entries));
      }
      const std::string name = at->path().filename().string();
      if (name.starts_with('.')) continue;
      std::error_code ignored;
      if (at->is_directory(ignored)) {
        if (!at->is_symlink(ignored) && !is_output_directory(at->path())) directories.push_back(at->path());
      } else if (const auto stamp = is_source_name(name) ? stamp_of(at->path()) : std::nullopt) {
        files.emplace(at->path(), *stamp);
      }
    }
  }
  return files;
}

}  // namespace skerry::platform
