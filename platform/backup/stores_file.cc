// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/stores_file.h"

#include "platform/settings/objection.h"
#include "platform/settings/settings_document.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/sql/options.h"

namespace skerry::platform::backup {
namespace {

void add_service_stores(const DevSettings& settings, const ServiceEntry& service, Stores& stores) {
  auto [folder, own_data, database, variables] = storage_of(settings, service);
  if (!own_data.empty() && !lies_within(own_data, settings.data)) stores.paths.insert(resolved(folder / own_data));
  if (!service.command.empty()) stores.working_directories.insert(resolved(folder / "."));
  if (!variables["SKERRY_REDIS"].empty()) stores.independent.insert("Redis");
  if (!variables["SKERRY_AMQP"].empty()) stores.independent.insert("RabbitMQ");
  if (const auto own = service.env.find("SKERRY_KAFKA"); own != service.env.end() && own->second.contains(':')) {
    stores.coupled.insert("Kafka");
  }
  if (const sql::Engine engine = sql::engine_of(database); engine != sql::Engine::kSqlite) {
    stores.coupled.insert(engine == sql::Engine::kPostgres ? "PostgreSQL" : "MySQL");
    stores.on_servers.insert(service.name);
  } else if (database.contains("://") || database.contains("password=")) {
    stores.coupled.insert("the database of " + service.name);
  } else if (!database.empty()) {
    stores.paths.insert(resolved(folder / database));
  }
}

// Empty without automatic certificates.
std::string certificate_storage(const DevSettings& settings) {
  const SettingsDocument document(settings.project.gateway);
  const SettingValue gateway = document.root(
      "gateway", {.folder = Path(settings.project_file).parent_path(), .references = References::kExpanded});
  FilePath storage;
  if (const SettingValue value = member_of(member_of(member_of(gateway, "tls"), "acme"), "storage"); value.is_set())
    value.read(storage);
  return storage.value;
}

}  // namespace

ServiceStorage storage_of(const DevSettings& settings, const ServiceEntry& service) {
  Environment variables = service_environment(settings, service, {}).environment;
  variables.insert(settings.inherited.begin(), settings.inherited.end());
  const bool changes_folder = !service.working_directory.empty() || !service.command.empty();
  const Path folder = changes_folder ? Path(settings.project_file).parent_path() / service.working_directory : Path();
  std::string_view database = variables["SKERRY_DATABASE"];
  for (const std::string_view scheme : {"sqlite://", "sqlite:"}) {
    if (database.starts_with(scheme)) database.remove_prefix(scheme.size());
  }
  return {folder, variables["SKERRY_DATA"], std::string(database), variables};
}

Stores stores_of(const DevSettings& settings) {
  const ProjectFile& project = settings.project;
  Stores stores;
  if (project.platform.kafka) stores.coupled.insert("Kafka");
  if (project.platform.etcd) stores.independent.insert("etcd");
  if (project.platform.config) stores.independent.insert("the configuration centre");
  for (const ServiceEntry& service : project.services) add_service_stores(settings, service, stores);
  if (project.backup) {
    for (const FilePath& path : project.backup->include) stores.paths.insert(resolved(path.value));
    stores.excluded.insert(project.backup->exclude.begin(), project.backup->exclude.end());
  }
  if (const std::string storage = certificate_storage(settings); !storage.empty())
    stores.paths.insert(resolved(storage));
  return stores;
}

Result<> write_stores(const DevSettings& settings) {
  const std::string text = to_json(stores_of(settings));
  if (const Result<Stores> known = read_stores(settings.data); known && to_json(*known) == text) return {};
  return disk::internal::replace_file(settings.data / kStoresFile, text + "\n");
}

Result<Stores> read_stores(const Path& data) {
  Result<std::string> text = disk::PosixDisk().read(data / kStoresFile, 0, kMaxJsonBytes);
  if (!text) return fail(std::move(text));
  Result<Stores> stores = parse_json<Stores>(*text);
  if (!stores) return fail(std::move(stores).error().annotate((data / kStoresFile).string()));
  return stores;
}

}  // namespace skerry::platform::backup
