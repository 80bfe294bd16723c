// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/data_move.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "platform/backup/data_identity.h"
#include "platform/backup/inventory.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/restore.h"
#include "platform/backup/stores_file.h"
#include "platform/data_move/broker/broker_move.h"
#include "platform/data_move/database/database_move.h"
#include "platform/data_move/database/staying_database.h"
#include "platform/data_move/registry_move.h"
#include "skerry/etcd/connect.h"
#include "skerry/process/options.h"

namespace skerry::platform::data_move {
namespace {

using backup::Path;

Result<> check_options(const DevSettings& settings, const MigrationOptions& options) {
  const Targets& targets = options.targets;
  if (targets.database.empty() && targets.kafka.empty() && targets.etcd.empty()) {
    return fail(Error::invalid_argument("name at least one target: --database, --kafka or --etcd"));
  }
  if (!targets.database.empty() && sql::engine_of(targets.database) != sql::Engine::kPostgres) {
    return fail(Error::invalid_argument("--database: expected a postgres:// URL"));
  }
  std::vector<std::string> named;
  for (const auto& entry : options.schemas) named.push_back(entry.first);
  for (const auto& entry : options.skipped_tables) named.push_back(entry.first);
  for (const std::string& name : named) {
    if (std::ranges::count(settings.project.services, name, &ServiceEntry::name) > 0) continue;
    return fail(Error::invalid_argument("{} has no service named {}", settings.project_file, name));
  }
  return {};
}

// The two servers also run on their own, and then lock only their folders.
Result<std::vector<disk::DirectoryLock>> lock_source(const Path& data) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(data, ignored)) {
    return fail(Error::not_found("there is no data directory {}; name it with --data", data.string()));
  }
  if (Result<> restored = backup::check_restore_finished(data); !restored) return fail(std::move(restored));
  std::vector<disk::DirectoryLock> locks;
  for (const Path& folder : {data, data / backup::kRegistryFolder, data / "kafka"}) {
    if (!std::filesystem::is_directory(folder, ignored)) continue;
    Result<disk::DirectoryLock> lock = disk::DirectoryLock::take(folder);
    if (!lock && lock.error().code() == Code::kFailedPrecondition) {
      return fail(std::move(lock).error().annotate("the system, or another skerry migrate, is still running"));
    }
    if (!lock) return fail(std::move(lock));
    locks.push_back(*std::move(lock));
  }
  return locks;
}

Result<> check_exists(const Path& folder, std::string_view flag) {
  std::error_code ignored;
  if (std::filesystem::is_directory(folder, ignored)) return {};
  return fail(
      Error::not_found("there is nothing to move in {}; correct --data, or leave out {}", folder.string(), flag));
}

// Once a system has run on an engine, what it has left in its data directory is out of date.
Result<> check_not_moved_yet(const Path& data, const Targets& targets, const std::vector<ServiceDatabase>& databases) {
  const Result<backup::Stores> stores = backup::read_stores(data);
  if (!stores) return stores.error().code() == Code::kNotFound ? Result<>() : fail(stores.error());
  const auto has_moved = [&stores](const ServiceDatabase& one) {
    return !one.file.empty() && stores->on_servers.contains(one.service);
  };
  std::string_view flag;
  if (!targets.etcd.empty() && stores->independent.contains("etcd")) flag = "--etcd";
  if (!targets.kafka.empty() && stores->coupled.contains("Kafka")) flag = "--kafka";
  if (!targets.database.empty() && std::ranges::any_of(databases, has_moved)) flag = "--database";
  if (flag.empty()) return {};
  return fail(Error::failed_precondition(
      "the system has last run on an external engine, so the source of {0} is out of date; leave out {0}. To move that "
      "old data all the same, remove {1}",
      flag, (data / backup::kStoresFile).string()));
}

// Spares the next start a confirmation.
void note_targets(const Path& data, const Targets& targets, const Report& report) {
  std::vector<backup::Store> stores;
  if (!targets.database.empty())
    stores.push_back(backup::server_store("PostgreSQL", targets.database, this_environment()));
  if (!targets.kafka.empty()) stores.push_back(backup::server_store("Kafka", targets.kafka));
  if (!targets.etcd.empty()) stores.push_back(backup::server_store("etcd", targets.etcd));
  if (const Result<> noted = backup::add_move_targets(data, std::move(stores)); !noted)
    report.note("the next start may ask you to confirm the move: " + noted.error().message());
}

Task<> about(std::string subject, Task<> work) {
  Result<> done = co_await std::move(work).result();
  if (!done) co_await std::move(done).error().annotate(subject);
}

class Migration {
 public:
  Migration(const DevSettings& settings, const MigrationOptions& options, const Report& report)
      : settings_(settings), options_(options), report_(report) {}

  Task<> check() {
    std::vector<ServiceDatabase> databases;
    if (!options_.targets.database.empty()) databases = co_await find_databases(settings_, options_.schemas);
    co_await check_not_moved_yet(settings_.data, options_.targets, databases);
    if (!options_.targets.etcd.empty()) co_await about("registry", check_registry());
    if (!options_.targets.kafka.empty()) co_await about("broker", check_broker());
    co_await check_databases(std::move(databases));
  }

  Task<> describe() {
    for (const auto& database : databases_) co_await database->describe();
    if (broker_) broker_->describe();
    if (registry_) registry_->describe();
  }

  // The databases come first, because only they can refuse a value. Retention stays off until all else is done, so that
  // a repeated run finds the topics as it left them.
  Task<> copy() {
    for (const auto& database : databases_) co_await about(database->title(), database->create_tables());
    for (const auto& database : databases_) co_await about(database->title(), database->copy());
    if (broker_) co_await about("broker", broker_->copy());
    if (registry_) co_await about("registry", registry_->copy());
    if (broker_) co_await about("broker", broker_->apply_settings());
  }

 private:
  Task<> check_registry() {
    const Path folder = settings_.data / backup::kRegistryFolder;
    co_await check_exists(folder, "--etcd");
    skerry::etcd::ConnectOptions connection{
        .endpoints = {options_.targets.etcd},
        .client = {.call_timeout = options_.timeout, .attempt_timeout = options_.timeout / 2},
        .user = process_variable("SKERRY_ETCD_USER").value_or("")};
    connection.tls = co_await make_etcd_tls_client(settings_.etcd_tls);
    std::shared_ptr<skerry::etcd::Client> client = co_await skerry::etcd::connect(std::move(connection));
    registry_.emplace(std::move(client), report_);
    co_await registry_->check(folder);
  }

  Task<> check_broker() {
    co_await check_exists(settings_.data / backup::kBrokerLogFolder, "--kafka");
    skerry::kafka::AdminOptions target{.connection = {.brokers = options_.targets.kafka,
                                                      .client_id = "skerry-migrate",
                                                      .properties = settings_.project.platform.kafka_properties},
                                       .timeout = options_.timeout};
    const auto max_message_bytes = static_cast<std::int64_t>(settings_.project.broker.limits.max_message_bytes);
    broker_.emplace(std::move(target), max_message_bytes, report_);
    co_await broker_->check(settings_.data / "kafka");
  }

  /// `found` is empty unless the databases move.
  Task<> check_databases(std::vector<ServiceDatabase> found) {
    const bool moves = !options_.targets.database.empty();
    const events::internal::MovedEvents* renumbered = broker_ ? broker_->renumbered() : nullptr;
    if (!moves && renumbered == nullptr) co_return;
    if (!moves) found = co_await find_databases(settings_, options_.schemas);
    std::vector<ServiceDatabase> staying = other_databases(found);
    for (const ServiceDatabase& other : staying) {
      if (moves)
        report_.note(fmt::format("{} is not the database of a service, so it is not moved", other.file.string()));
    }
    for (ServiceDatabase& database : found) {
      if (!moves || database.file.empty()) {
        staying.push_back(std::move(database));
        continue;
      }
      databases_.push_back(
          std::make_unique<DatabaseMove>(std::move(database), settings_, options_, renumbered, report_));
      co_await about(databases_.back()->title(), databases_.back()->check());
    }
    if (moves && databases_.empty()) {
      co_await Error::not_found("no service has an SQLite database in {}; correct --data, or leave out --database",
                                settings_.data.string());
    }
    co_await check_schemas_differ();
    if (renumbered == nullptr) co_return;
    for (const ServiceDatabase& database : staying) {
      co_await about("database of " + database.service, check_offsets_stay(&database, renumbered, &report_));
    }
  }

  Result<> check_schemas_differ() const {
    std::set<std::string> schemas;
    for (const auto& database : databases_) {
      if (schemas.insert(database->schema()).second) continue;
      return fail(Error::failed_precondition(
          "two databases would go into the schema {}; take search_path out of the URL, or correct --schema",
          database->schema()));
    }
    return {};
  }

  /// The files that programs open by themselves, and those of services that the project no longer has.
  std::vector<ServiceDatabase> other_databases(const std::vector<ServiceDatabase>& known) const {
    std::vector<ServiceDatabase> others;
    const Result<backup::Inventory> all = backup::take_inventory({.data = backup::resolved(settings_.data)});
    if (!all) {
      report_.note("cannot look for further SQLite databases: " + all.error().message());
      return others;
    }
    for (const backup::Item& item : all->items) {
      if (item.entry.kind != backup::Kind::kDatabase) continue;
      const Path file = backup::resolved(item.source);
      if (std::ranges::count(known, file, &ServiceDatabase::file) == 0)
        others.push_back({.service = item.entry.path, .file = file});
    }
    return others;
  }

  const DevSettings& settings_;
  const MigrationOptions& options_;
  const Report& report_;
  std::optional<RegistryMove> registry_;
  std::optional<BrokerMove> broker_;
  std::vector<std::unique_ptr<DatabaseMove>> databases_;
};

}  // namespace

Task<> migrate(DevSettings settings, MigrationOptions options, Report report) {
  co_await check_options(settings, options);
  const std::vector<disk::DirectoryLock> locks = co_await lock_source(settings.data);
  Migration migration(settings, options, report);
  co_await migration.check();
  if (options.dry_run) {
    co_await migration.describe();
    report.line("nothing was written; to move the data, run the command without --dry-run");
    co_return;
  }
  co_await migration.copy();
  note_targets(settings.data, options.targets, report);
  report.line(fmt::format("telemetry and the services' other files stay in {}", settings.data.string()));
  report.line(
      fmt::format("both sides are equal; put this into {}: {}", settings.project_file, platform_line(options.targets)));
}

}  // namespace skerry::platform::data_move
