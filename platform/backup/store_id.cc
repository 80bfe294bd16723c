// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/store_id.h"

#include <sys/stat.h>

#include <cerrno>

#include "platform/backup/inventory.h"
#include "platform/backup/sqlite_snapshot.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::backup {
namespace {

constexpr std::size_t kMaxFolderIdBytes = 64;
constexpr std::size_t kMaxSampledNames = 1000;
constexpr std::size_t kApplicationIdOffset = 68;

}  // namespace

bool counts_as_data(std::string_view name) {
  const bool is_cache = name.starts_with("registry-cache.json") || name.starts_with("config-cache");
  return name != kFolderIdFile && name != "lost+found" && !is_cache;
}

std::vector<std::string> sample_of(const Path& folder) {
  std::vector<std::string> names;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(folder, failed), end;
       !failed && at != end && names.size() < kMaxSampledNames; at.increment(failed)) {
    std::string name = at->path().filename();
    if (counts_as_data(name)) names.push_back(std::move(name));
  }
  return names;
}

std::optional<bool> look_for_data(const Path& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0)
    return errno == ENOENT || errno == ENOTDIR ? std::optional(false) : std::nullopt;
  if (!S_ISDIR(status.st_mode)) return S_ISREG(status.st_mode) && status.st_size > 0;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(path, failed), end; !failed && at != end; at.increment(failed)) {
    if (counts_as_data(at->path().filename().native())) return true;
  }
  return failed ? std::nullopt : std::optional(false);
}

bool has_data(const Path& path) { return look_for_data(path).value_or(true); }

std::optional<std::string> read_store_id(const Path& path) {
  std::error_code ignored;
  const bool is_folder = std::filesystem::is_directory(path, ignored);
  // Reading a database's header takes no lock that its service could meet.
  const Result<std::string> text = is_folder
                                       ? disk::PosixDisk().read(path / kFolderIdFile, 0, kMaxFolderIdBytes)
                                       : disk::PosixDisk().read(path, kApplicationIdOffset, sizeof(std::uint32_t));
  if (!text) return text.error().code() == Code::kNotFound ? std::optional(std::string()) : std::nullopt;
  if (is_folder) return *text;
  const Result<bool> is_database = has_sqlite_header(path);
  if (!is_database) return std::nullopt;
  if (!*is_database) return "";
  std::uint32_t id = 0;
  for (const char byte : *text) id = id << 8U | static_cast<unsigned char>(byte);
  if (id != 0) return std::to_string(static_cast<std::int32_t>(id));
  return has_data(resolved(path) += "-wal") ? read_application_id(path) : "";
}

std::string give_store_id(const Path& path) {
  std::error_code ignored;
  if (const std::optional<std::string> id = read_store_id(path); id != "") return id.value_or("");
  if (!std::filesystem::is_directory(path, ignored)) return give_application_id(path);
  const std::string id = random_id();
  return disk::internal::replace_file(path / kFolderIdFile, id) && disk::PosixDisk().sync_directory(path) ? id : "";
}

}  // namespace skerry::platform::backup
