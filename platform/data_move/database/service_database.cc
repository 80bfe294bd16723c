// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/database/service_database.h"

#include <algorithm>

#include "platform/backup/files.h"
#include "platform/backup/stores_file.h"
#include "platform/data_move/database/table_plan.h"
#include "skerry/sql/options.h"

namespace skerry::platform::data_move {
namespace {

// The file has the name that the program gives its Service, which the project file need not repeat. A command may keep
// a database of its own under that name.
Result<backup::Path> find_in_folder(const backup::Path& folder, const ServiceEntry& service) {
  std::error_code ignored;
  const backup::Path usual = folder / (service.stored_name() + ".db");
  if (service.command.empty() && std::filesystem::exists(usual, ignored)) return backup::resolved(usual);
  Result<std::vector<std::string>> names = backup::names_in(folder);
  if (!names && names.error().code() == Code::kNotFound) return backup::Path();
  if (!names) return fail(std::move(names));
  std::vector<backup::Path> found;
  for (const std::string& name : *names) {
    if (!name.ends_with(".db")) continue;
    const backup::Path path = backup::resolved(folder / name);
    const Result<SqliteFile> file = SqliteFile::open(path);
    if (!file) return fail(file.error());
    const Result<std::vector<std::string>> tables = file->tables();
    if (!tables && !service.command.empty()) continue;
    if (!tables) return fail(tables.error());
    if (std::ranges::any_of(*tables, is_library_table)) found.push_back(path);
  }
  if (found.size() <= 1) return found.empty() ? backup::Path() : found.front();
  return fail(Error::failed_precondition("both {} and {} may be the database of {}; move the other out of the folder",
                                         found[0].string(), found[1].string(), service.name));
}

Result<ServiceDatabase> find_database(const DevSettings& settings, const ServiceEntry& service) {
  const backup::ServiceStorage storage = backup::storage_of(settings, service);
  ServiceDatabase database{.service = service.name, .entries = {&service}, .schema = service.stored_name()};
  if (sql::engine_of(storage.database) != sql::Engine::kSqlite) {
    database.url = storage.database;
    if (service.env.contains("SKERRY_DATABASE")) return database;
  } else if (!storage.database.empty()) {
    std::error_code ignored;
    const backup::Path named = backup::resolved(storage.working_directory / storage.database);
    if (std::filesystem::exists(named, ignored)) database.file = named;
    return database;
  }
  Result<backup::Path> file = find_in_folder(storage.working_directory / storage.data, service);
  if (!file) return fail(std::move(file));
  database.file = *file;
  std::error_code ignored;
  const bool has_usual_name =
      std::filesystem::exists(storage.working_directory / storage.data / (service.stored_name() + ".db"), ignored);
  if (!file->empty() && !has_usual_name) database.schema = file->stem();
  return database;
}

}  // namespace

Result<std::vector<ServiceDatabase>> find_databases(const DevSettings& settings,
                                                    const std::map<std::string, std::string>& schemas) {
  std::vector<ServiceDatabase> databases;
  for (const ServiceEntry& service : settings.project.services) {
    Result<ServiceDatabase> found = find_database(settings, service);
    if (!found) return fail(std::move(found));
    if (found->file.empty() && found->url.empty()) continue;
    if (schemas.contains(service.name)) found->schema = schemas.at(service.name);
    const auto shared = std::ranges::find(databases, found->file, &ServiceDatabase::file);
    if (found->file.empty() || shared == databases.end()) {
      databases.push_back(*std::move(found));
    } else {
      shared->entries.push_back(&service);
    }
  }
  return databases;
}

}  // namespace skerry::platform::data_move
