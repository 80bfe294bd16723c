// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/folder.h"

#include <cerrno>
#include <filesystem>

#include "skerry/base/internal/read_file.h"
#include "skerry/sql/migration/file_name.h"

namespace skerry::sql::internal {

Result<std::vector<MigrationFile>> read_migration_folder(const std::string& folder) {
  std::vector<MigrationFile> files;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    if (entry->path().filename().string().starts_with('.')) entry.disable_recursion_pending();
    if (entry->is_directory(error)) continue;
    std::string name = entry->path().lexically_relative(folder).string();
    const auto read = read_migration_name(name);
    if (!read) return fail(read.error());
    if (!*read) continue;
    constexpr std::size_t kMaxMigrationFileBytes = std::size_t{1} << 30;
    Result<std::string> content = read_file(entry->path(), kMaxMigrationFileBytes);
    if (!content) return fail(std::move(content).error().annotate("cannot read the migration"));
    files.push_back({std::move(name), *std::move(content)});
  }
  if (error) return fail(system_error(error.value(), fmt::format("cannot read the migrations in '{}'", folder)));
  if (files.empty()) return fail(Error::not_found("'{}' has no migrations; add a file such as 0001_users.sql", folder));
  return files;
}

}  // namespace skerry::sql::internal
