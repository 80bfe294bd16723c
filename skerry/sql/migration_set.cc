// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "skerry/sql/backend/binding.h"

namespace skerry::sql {

MigrationSet::MigrationSet(Tag, std::optional<std::string> folder, std::vector<MigrationFile> files)
    : folder_(std::move(folder)), files_(std::move(files)) {}

MigrationSet MigrationSet::from_folder(std::string path) { return {Tag(), std::move(path), {}}; }

MigrationSet MigrationSet::from_files(std::vector<MigrationFile> files) {
  return {Tag(), std::nullopt, std::move(files)};
}

MigrationSet& MigrationSet::after(std::vector<Migration> earlier) {
  std::ranges::move(earlier, std::back_inserter(listed_));
  return *this;
}

MigrationSet& MigrationSet::timeout(std::chrono::milliseconds limit) {
  timeout_ = internal::bounded_timeout(limit);
  return *this;
}

}  // namespace skerry::sql
