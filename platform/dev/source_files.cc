// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/source_files.h"

#include <fnmatch.h>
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

// A service that writes these next to its sources would otherwise restart without end.
constexpr const char* kUsualOutputs[] = {"__pycache__", "*.pyc",     "*.log",     "*.pid", "*.tmp", "*.db",
                                         "*.db-*",      "*.sqlite*", "nohup.out", "*~",    "#*#"};

bool matches_any(const std::vector<std::string>& patterns, const std::filesystem::path& path,
                 const std::filesystem::path& folder) {
  return std::ranges::any_of(patterns, [&](std::string pattern) {
    if (pattern.ends_with('/')) pattern.pop_back();
    const std::filesystem::path subject =
        pattern.contains('/') ? path.lexically_normal().lexically_relative(folder) : path.filename();
    if (pattern.starts_with("./")) pattern.erase(0, 2);
    // A single * crosses directories already, but "**/" also stands for none.
    std::string direct = pattern;
    if (direct.contains("**/")) direct.erase(direct.find("**/"), 3);
    return ::fnmatch(pattern.c_str(), subject.c_str(), 0) == 0 || ::fnmatch(direct.c_str(), subject.c_str(), 0) == 0;
  });
}

bool passes(const SourceFilter& filter, const std::filesystem::path& path, bool is_folder) {
  const std::string name = path.filename().string();
  if (matches_any(filter.ignored, path, filter.folder) || (is_folder && is_output_directory(path))) return false;
  if (filter.files.empty()) return is_folder || is_source_name(name);
  const auto is_named = [&name](const char* pattern) { return ::fnmatch(pattern, name.c_str(), 0) == 0; };
  if (std::ranges::any_of(kUsualOutputs, is_named) || std::ranges::count(filter.skipped, path.lexically_normal()) > 0)
    return false;
  // These mark Python's virtual environments and Cargo's output.
  if (is_folder) return !stamp_of(path / "pyvenv.cfg") && !stamp_of(path / "CACHEDIR.TAG");
  return matches_any(filter.files, path, filter.folder);
}

}  // namespace

std::optional<FileStamp> stamp_of(const std::filesystem::path& file) {
  struct stat status{};
  if (::stat(file.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return std::nullopt;
  return FileStamp{static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_mtim.tv_sec,
                   status.st_mtim.tv_nsec};
}

Result<SourceFiles> list_source_files(const std::vector<std::filesystem::path>& paths, std::size_t max_entries,
                                      const SourceFilter& filter) {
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
        if (!at->is_symlink(ignored) && passes(filter, at->path(), true)) directories.push_back(at->path());
      } else if (const auto stamp = passes(filter, at->path(), false) ? stamp_of(at->path()) : std::nullopt) {
        files.emplace(at->path(), *stamp);
      }
    }
  }
  return files;
}

}  // namespace skerry::platform
