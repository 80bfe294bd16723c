// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/data_guard.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

#include "platform/backup/catalog.h"
#include "platform/backup/repository.h"
#include "platform/backup/restore.h"
#include "platform/backup/store_id.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/sql/database.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kStoreLookInterval{10};
constexpr std::chrono::seconds kServerIdTimeout{2};
constexpr std::chrono::seconds kRepositoryLookTimeout{30};
// In place of the id of a database that its server does not have.
constexpr const char* kAbsentDatabase = "absent";

// A standby has the id of its primary.
Task<std::string> postgres_id(std::string url) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  const sql::DatabaseOptions options{.url = std::move(url)};
  const std::unique_ptr<sql::Database> server = co_await sql::Database::open(options);
  co_return co_await server->exactly_one<std::string>(
      "select concat(system_identifier, '/', oid) from pg_control_system(), pg_database "
      "where datname = current_database()");
}

// Empty if the server does not tell, or if the service's own variables may lead elsewhere than the URL does here.
Task<std::string> database_id_of(const DevSettings* settings, const ServiceEntry* service) {
  if (std::ranges::any_of(service->env, [](const auto& one) { return one.first.starts_with("PG"); })) co_return "";
  Task<std::string> asking = postgres_id(backup::storage_of(*settings, *service).database);
  const Result<std::string> id = co_await with_timeout(kServerIdTimeout, std::move(asking)).result();
  const bool is_absent = !id && id.error().code() == Code::kNotFound;
  co_return id.value_or(is_absent ? kAbsentDatabase : "");
}

// Empty if there are none.
std::string describe_backups(const DevSettings& settings, const std::string& place,
                             const std::vector<backup::Listed>& backups) {
  std::set<std::string> sources;
  for (const backup::Listed& one : backups) {
    if (one.problem.empty()) sources.insert(one.source);
  }
  if (sources.empty()) return {};
  return fmt::format("{} is empty, although {} has backups of {}", settings.data.string(), place,
                     sources.contains(backup::resolved(settings.data)) ? "it" : *sources.begin());
}

// For a directory in which no system has run.
Task<std::string> look_for_backups(const DevSettings* settings) {
  if (!settings->project.backup || !settings->options.is_production) co_return "";
  const std::string& directory = settings->project.backup->directory.value;
  const std::string found = co_await blocking([&]() -> Result<std::string> {
    const Result<std::vector<backup::Listed>> backups = backup::list_backups(directory);
    if (backups) return describe_backups(*settings, directory, *backups);
    if (backups.error().code() == Code::kNotFound) return std::string();
    return fail(Error(backups.error()));
  });
  if (!found.empty() || !settings->project.backup->restic) co_return found;
  const backup::Restic restic =
      co_await blocking([settings] { return backup::Restic::find(backup::restic_options(*settings)); });
  const auto sent = co_await with_timeout(kRepositoryLookTimeout, backup::list_sent_backups(restic));
  co_return co_await blocking([&] { return describe_backups(*settings, restic.name(), sent); });
}

// Blocks. Release 0.2 has listed its paths, but not whose they are.
void compare_with_listed_paths(const DevSettings& settings, backup::Changes& changes) {
  const backup::Stores before = backup::read_stores(settings.data).value_or(backup::Stores());
  const backup::Stores now = backup::stores_of(settings);
  for (const std::string& path : before.paths) {
    if (!now.paths.contains(path) && backup::has_data(path)) changes.insert(path + " is no longer used");
  }
}

// Blocks.
bool is_confirmed(const DataGuard::Checked& checked) {
  return checked.guarded.empty() ||
         std::ranges::includes(backup::confirmed_changes(checked.settings->data), checked.guarded);
}

std::string refusal_text(const DataGuard::Checked& checked) {
  return fmt::format(
      "{}. If that is a mistake, correct the settings or restore the data; otherwise run skerry confirm --data {}",
      fmt::join(checked.guarded, "; "), checked.settings->data.string());
}

// Blocks.
Error ask_about(const DataGuard::Checked& checked) {
  const Result<> asked = backup::ask_to_confirm(checked.settings->data, checked.guarded);
  return Error::failed_precondition("{}{}", refusal_text(checked),
                                    asked ? "" : ", once the data directory can be written to");
}

}  // namespace

Task<> DataGuard::open(const DevSettings* settings) {
  co_await backup::check_restore_finished(settings->data);
  Result<backup::DataIdentity> stored = backup::read_identity(settings->data);
  is_new_ = !stored && stored.error().code() == Code::kNotFound;
  if (is_new_) stored = backup::DataIdentity{.id = random_id()};
  identity_ = co_await std::move(stored);
  if (is_new_) {
    const Result<std::string> found = co_await look_for_backups(settings).result();
    // The cause stays out of the sentence, which must be the same at the start after its confirmation.
    if (!found) terminal_->say("cannot look for backups: " + found.error().message());
    unrestored_ = found.value_or(settings->data.string() + " is empty, and its backups cannot be read");
  }
  co_await admit(settings);
}

Task<> DataGuard::admit(const DevSettings* next) {
  Checked checked = co_await check(next);
  // The id comes first, because a directory with other files and no id counts as that of an earlier release.
  if (is_new_) {
    co_await backup::write_identity(next->data, identity_);
    is_new_ = false;
  }
  co_await blocking([next] { return backup::write_stores(*next); });
  co_await record(std::move(checked));
}

Task<DataGuard::Checked> DataGuard::check(const DevSettings* next) {
  const Mutex::Guard guard = co_await mutex_.lock();
  Checked checked{.settings = std::make_shared<DevSettings>(*next)};
  if (has_started_) co_await look_for_absent_databases();
  // A service may have created its database since the last look.
  if (has_started_) co_await blocking([this] { look_now(); });
  checked.stores = co_await blocking([&] { return backup::observe_stores(*next, identity_.stores); });
  co_await identify_servers(&checked);
  co_await blocking([&]() -> Result<> {
    checked.programs = release::compare_programs(*next);
    find_changes(checked);
    return is_confirmed(checked) ? Result<>() : fail(ask_about(checked));
  });
  co_return std::move(checked);
}

// A server that does not tell its id is known by its address alone.
Task<> DataGuard::identify_servers(Checked* checked) {
  std::map<std::string, std::string> ids;
  for (const ServiceEntry& service : checked->settings->project.services) {
    const std::string role = backup::kDatabaseRole + backup::name_in_roles(service);
    backup::Store& store = checked->stores.at(role);
    if (store.engine != "PostgreSQL") continue;
    const backup::Store known = identity_.stores.contains(role) ? identity_.stores.at(role) : backup::Store();
    const bool is_known = known.holds_data && backup::is_same_server(known, store);
    if (is_known && has_started_ && !known.id.empty()) continue;
    if (!ids.contains(store.text())) {
      std::string id = co_await database_id_of(checked->settings.get(), &service);
      ids[store.text()] = std::move(id);
    }
    store.id = ids[store.text()];
    if (is_known && store.id == kAbsentDatabase) store.id.clear();
    if (!is_known || known.id.empty() || store.id.empty() || known.id == store.id) continue;
    checked->tolerated.insert(
        store.text() +
        " has been created anew since the last start; unless you have restored or upgraded it, its data is lost");
  }
}

Task<> DataGuard::look_for_absent_databases() {
  for (const ServiceEntry& service : settings_->project.services) {
    backup::Store& store = identity_.stores.at(backup::kDatabaseRole + backup::name_in_roles(service));
    if (store.id == kAbsentDatabase) store.id = co_await database_id_of(settings_.get(), &service);
  }
}

void DataGuard::find_changes(Checked& checked) const {
  const DevSettings& settings = *checked.settings;
  const std::vector<backup::Store> targets = backup::move_targets(settings.data);
  if (is_new_ && !unrestored_.empty()) checked.guarded.insert(unrestored_);
  if (identity_.id.empty() && targets.empty()) compare_with_listed_paths(settings, checked.guarded);
  for (const backup::StoreChange& change : backup::compare_stores(settings.data, identity_.stores, checked.stores)) {
    const auto is_its_target = [&](const backup::Store& target) {
      return checked.stores.contains(change.role) && backup::is_same_server(target, checked.stores.at(change.role));
    };
    if (identity_.stores.at(change.role).is_local() && std::ranges::any_of(targets, is_its_target)) continue;
    // Developers delete a database to start afresh.
    (change.is_in_place && !settings.options.is_production ? checked.tolerated : checked.guarded).insert(change.text);
  }
  for (std::string& renaming : backup::find_renamings(settings, identity_.stores))
    checked.guarded.insert(std::move(renaming));
  for (const std::string& dropped : checked.programs.dropped) {
    if (std::ranges::count(identity_.dropped_releases, dropped) == 0) checked.guarded.insert(dropped);
  }
}

Task<> DataGuard::record(Checked checked) {
  const Mutex::Guard guard = co_await mutex_.lock();
  co_await blocking([&] { accept(std::move(checked), true); });
}

void DataGuard::accept(Checked checked, bool spends_notes) {
  for (const std::string& change : checked.tolerated) terminal_->say("warning: " + change);
  for (const std::string& change : checked.guarded) terminal_->note_change({"restart"}, {}, "confirmed: " + change);
  const backup::Path data = checked.settings->data;
  const bool gives_ids = checked.settings->options.is_production;
  backup::carry_over(data, identity_.stores, checked.stores);
  for (auto& [role, store] : checked.stores) {
    if (store.is_unused) continue;
    if (!store.is_local()) {
      // A mistyped address, on which the first start fails, can be corrected freely.
      store.holds_data = store.id != kAbsentDatabase && (has_started_ || identity_.stores[role].holds_data);
    } else if (gives_ids && store.holds_data && store.id.empty()) {
      store.id = backup::give_store_id(data / store.name);
    }
  }
  identity_.origins = backup::origins_of(data, identity_);
  if (identity_.id.empty()) identity_.id = random_id();
  identity_.commands.insert(checked.settings->options.is_production ? "run" : "dev");
  identity_.stores = std::move(checked.stores);
  identity_.dropped_releases = std::move(checked.programs.dropped);
  settings_ = std::move(checked.settings);
  loss_.set(std::string());
  Result<> saved = backup::write_identity(settings_->data, identity_);
  if (saved && spends_notes) saved = backup::remove_notes(settings_->data);
  if (std::exchange(is_saved_, saved.has_value()) && !saved)
    terminal_->say("warning: cannot record which stores the system uses: " + saved.error().message());
}

void DataGuard::look_now() {
  has_started_ = true;
  Checked checked{.settings = settings_,
                  .stores = backup::observe_stores(*settings_, identity_.stores),
                  .programs = {.moved = {}, .dropped = identity_.dropped_releases}};
  find_changes(checked);
  // Otherwise the notes are about settings that wait.
  if (is_confirmed(checked)) return accept(std::move(checked), !loss_.get()->empty());
  if (*loss_.get() == refusal_text(checked)) return;
  const Error loss = ask_about(checked);
  terminal_->say("warning: " + loss.message());
  loss_.set(loss.message());
}

Task<> DataGuard::admit_start(std::string service) {
  const Mutex::Guard guard = co_await mutex_.lock();
  const std::vector<ServiceEntry>& services = settings_->project.services;
  if (const auto entry = std::ranges::find(services, service, &ServiceEntry::name); entry != services.end())
    service = backup::name_in_roles(*entry);
  co_await blocking([&]() -> Result<> {
    const auto is_lost = [this](const std::string& role) {
      const auto known = identity_.stores.find(role);
      if (known == identity_.stores.end()) return false;
      const backup::Store& store = known->second;
      return store.is_local() && store.holds_data && !store.is_unused &&
             !backup::loss_of(settings_->data, role, store).empty();
    };
    bool has_lost = is_lost(backup::kDatabaseRole + service) || is_lost(backup::kFolderRole + service);
    for (std::uint32_t slot = 0; !has_lost && identity_.stores.contains(backup::slot_role(service, slot)); ++slot)
      has_lost = is_lost(backup::slot_role(service, slot));
    if (!has_lost) return {};
    look_now();
    return loss_.get()->empty() ? Result<>() : fail(Error(Code::kFailedPrecondition, *loss_.get()));
  });
}

Task<> DataGuard::look() {
  const Mutex::Guard guard = co_await mutex_.lock();
  co_await look_for_absent_databases();
  co_await blocking([this] { look_now(); });
}

Task<> DataGuard::run(Event* started) {
  co_await started->wait();
  // A look fails only while the blocking pool is overloaded.
  for (;; co_await skerry::internal::pause_between_rounds(kStoreLookInterval)) {
    (void)co_await look().result();
    has_looked_.set();
  }
}

Task<std::vector<dashboard::Problem>> DataGuard::problems() {
  std::vector<dashboard::Problem> found;
  if (const auto loss = loss_.get(); !loss->empty()) {
    found.push_back({.id = "data/lost",
                     .severity = dashboard::Severity::kError,
                     .title = "Data has been deleted or replaced",
                     .cause = *loss});
  }
  co_return found;
}

}  // namespace skerry::platform
