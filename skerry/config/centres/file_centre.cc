// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/file_centre.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "skerry/async/blocking.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/centres/document_names.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::config::internal {
namespace {

namespace fs = std::filesystem;

Result<> check_folder(const fs::path& folder) {
  std::error_code unknown;
  if (fs::is_directory(folder, unknown)) return {};
  return fail(Error::unavailable("{} is not a folder; name the one that holds SERVICE.yaml", folder.string()));
}

Result<CentreLayer> read_files(const fs::path& folder, const std::string& path) {
  CentreLayer found;
  for (const std::string& name : with_extensions((folder / path).string())) {
    std::error_code error;
    const fs::file_status status = fs::status(name, error);
    if (status.type() == fs::file_type::none) return fail(system_error(error.value(), name));
    // Neither is a deletion: a link's volume may be away, and Docker makes a folder when it mounts a missing file.
    if (!fs::exists(status) && fs::is_symlink(name, error)) {
      return fail(Error::unavailable("{} is a link to a missing file; restore that, or delete the link", name));
    }
    if (fs::is_directory(status) && format_by_extension(name)) {
      return fail(Error::unavailable("{} is a folder; check what is mounted there", name));
    }
    if (!fs::is_regular_file(status)) continue;
    Result<std::string> text = read_file(name, kMaxDocumentBytes);
    if (!text && text.error().code() == Code::kNotFound) continue;
    if (!text) return fail(text.error());
    found.push_back({name, {format_by_extension(name).value_or(Format::kText), *std::move(text)}});
  }
  // Last, so that a folder that has just gone does not look empty.
  if (const Result<> checked = check_folder(folder); !checked) return fail(checked.error());
  return found;
}

Result<std::vector<ConfigKey>> list_files(const fs::path& folder) {
  std::vector<ConfigKey> keys;
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, fs::directory_options::follow_directory_symlink, error), end;
       !error && at != end; at.increment(error)) {
    const bool is_hidden = at->path().filename().string().starts_with('.');
    if (is_hidden || at.depth() == 2) at.disable_recursion_pending();
    const std::optional<ConfigKey> key = key_of_path(at->path().lexically_relative(folder).string());
    if (std::error_code unknown; key && !is_hidden && at->is_regular_file(unknown)) keys.push_back(*key);
  }
  if (error) return fail(system_error(error.value(), folder.string()));
  return keys;
}

// Keeps a symbolic link, the owner and the permissions, since services often run as another user. Whoever may read a
// folder may read a new file in it.
Result<> overwrite(const fs::path& name, const std::string& text) {
  std::error_code error;
  const fs::path target = fs::weakly_canonical(name, error);
  if (error) return fail(system_error(error.value(), name.string()));
  for (const fs::path& folder : {target.parent_path(), target.parent_path().parent_path()}) {
    if (!fs::is_regular_file(folder, error)) continue;
    return fail(Error::failed_precondition("{} is a document, so it cannot be the folder of {}; rename one of them",
                                           folder.string(), name.string()));
  }
  struct stat model{};
  const bool is_new = ::stat(target.c_str(), &model) != 0;
  Result<> written = disk::internal::replace_file(target, text);
  if (!written || (is_new && ::stat(target.parent_path().c_str(), &model) != 0)) return written;
  // Only root may give a file away.
  const bool has_group = (!is_new && ::chown(target.c_str(), model.st_uid, model.st_gid) == 0) ||
                         ::chown(target.c_str(), static_cast<uid_t>(-1), model.st_gid) == 0;
  (void)::chmod(target.c_str(), model.st_mode & (is_new ? 0644U : 0777U) & (has_group ? 0777U : 0707U));
  return {};
}

class FileCentre final : public Centre {
 public:
  FileCentre(fs::path folder, std::chrono::milliseconds interval)
      : Centre("a folder", interval), folder_(std::move(folder)) {}

  std::chrono::milliseconds settle_delay() const override { return std::chrono::milliseconds(200); }

  Task<CentreLayer> read(ConfigKey key) override {
    const std::string path = co_await short_path(key);
    co_return co_await blocking([folder = folder_, path] { return read_files(folder, path); });
  }

  Task<std::vector<ConfigKey>> list() override {
    co_return co_await blocking([folder = folder_] { return list_files(folder); });
  }

  Task<std::string> write(ConfigKey key, CentreDocument file) override {
    const std::string path = co_await short_path(key);
    if (file.name.empty()) file.name = co_await with_extension((folder_ / path).string(), file.document.format);
    co_await blocking([file] { return overwrite(file.name, file.document.text); });
    co_return std::move(file.name);
  }

  Task<> remove(ConfigKey, CentreDocument file) override {
    co_await blocking([file] { return disk::PosixDisk().remove(file.name); });
  }

 private:
  const fs::path folder_;
};

}  // namespace

Result<std::shared_ptr<Centre>> make_file_centre(const http::internal::ServerUrl& url) {
  if (const Result<> known = url.allow_only({"poll_interval"}); !known) return fail(known.error());
  if (url.path.empty()) return fail(Error::invalid_argument("expected file:FOLDER"));
  const auto interval = url.duration("poll_interval", std::chrono::seconds(1));
  if (!interval) return fail(interval.error());
  return std::make_shared<FileCentre>(url.path, *interval);
}

}  // namespace skerry::config::internal
