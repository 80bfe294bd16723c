// SPDX-License-Identifier: Apache-2.0
#include "platform/database/dev_database.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>

#include "platform/backup/data_identity.h"
#include "platform/backup/files.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/store_id.h"
#include "platform/backup/stores_file.h"
#include "platform/dev/dev_finder.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::database {
namespace {

// Earlier releases do not record their command, but only `skerry run` writes these files.
bool has_run_in_production(const backup::Path& data) {
  return backup::read_identity(data).value_or(backup::DataIdentity()).commands.contains("run") ||
         backup::has_data(data / backup::kLastGoodFile) ||
         backup::has_data(data / backup::kRegistryFolder / backup::kFolderIdFile);
}

Error used_in_production(const backup::Path& data) {
  return Error::failed_precondition(
      "skerry run has used {}, so its data counts as production; add a migration to change the schema, or give skerry "
      "dev and this command a directory and a database of their own",
      data.string());
}

// As backup::server_store() writes it: a socket's path, or an address with an optional port.
bool is_on_this_machine(std::string_view host) {
  return host.empty() || host.starts_with('/') || host.starts_with('@') || host.starts_with("[::1]") || host == "::1" ||
         ((host.starts_with("127.") || host.starts_with(':')) && !host.starts_with("::") &&
          host.find_first_not_of("0123456789.:") == std::string_view::npos);
}

// The value of one of the selectors that follow the "?" in Store::name.
std::string_view selector_in(std::string_view name, std::string_view key) {
  for (take_until(name, '?'); !name.empty();) {
    std::string_view value = take_until(name, '&');
    if (take_until(value, '=') == key) return value;
  }
  return {};
}

DevDatabase locate(const DevSettings& settings, const ServiceEntry& service, const backup::StoreMap& stores,
                   const std::string& chosen_schema) {
  const backup::Store& store = stores.at(backup::kDatabaseRole + backup::name_in_roles(service));
  const backup::ServiceStorage storage = backup::storage_of(settings, service);
  DevDatabase found{.service = service.name,
                    .data = settings.data,
                    .engine = sql::engine_of(storage.database),
                    .variables = storage.variables};
  if (store.is_local()) {
    found.file = backup::resolved(settings.data / store.name);
    found.is_own = backup::lies_within(found.file, backup::resolved(settings.data));
    return found;
  }
  found.url = storage.database;
  found.server = store;
  found.server.name = store.name.substr(0, store.name.find('?'));
  const std::string name = chosen_schema.empty() ? service.stored_name() : chosen_schema;
  std::string named;
  if (found.engine == sql::Engine::kMysql) {
    named = std::exchange(found.server.name, "");
    found.schema = std::string(selector_in(store.name, "database-prefix")) + name;
  } else {
    std::string_view path = found.url.contains("search_path") ? selector_in(store.name, "search_path") : "";
    const std::string_view first = trim(take_until(path, ','));
    named = first.starts_with('"') ? std::string(trim(first, "\"")) : lower_case(first);
    found.schema = name;
  }
  if (!named.empty()) found.schema = named;
  found.is_own = named.empty() && name == service.stored_name();
  return found;
}

bool is_same_place(const DevDatabase& one, const DevDatabase& other) {
  if (!one.file.empty()) return one.file == other.file;
  return one.schema == other.schema && backup::is_same_server(one.server, other.server);
}

Result<> check_file(const DevDatabase& database) {
  for (backup::Path folder = database.file; folder != folder.parent_path();) {
    folder = folder.parent_path();
    if (has_run_in_production(folder)) return fail(used_in_production(folder));
  }
  // Only `skerry run` gives a file an id. One in the data directory has been copied there.
  if (!database.is_own && !backup::read_store_id(database.file).value_or("").empty())
    return fail(used_in_production(database.file));
  if (backup::has_data(database.file)) return {};
  return fail(Error::not_found("{} has no database at {}; it creates one when it first needs it under skerry dev",
                               database.service, database.file.string()));
}

Result<> check_server(const DevDatabase& database, const backup::Store& store) {
  if (database.engine == sql::Engine::kSqlite) {
    return fail(Error::failed_precondition("the database of {} is not SQLite, PostgreSQL or MySQL; use its own client",
                                           database.service));
  }
  // libpq's service file may name any host.
  if (!std::ranges::all_of(store.hosts, is_on_this_machine) || !selector_in(store.name, "service").empty() ||
      !is_on_this_machine(variable_in(database.variables, "PGHOSTADDR"))) {
    return fail(Error::failed_precondition(
        "{} may be on another machine, so it counts as production; use the server's own client, or develop with a "
        "server on localhost",
        store.text()));
  }
  return {};
}

// Empty for a socket and for libpq's default, either of which may belong to any local server.
std::string_view local_port(std::string_view host) {
  if (!host.starts_with("127.") && !host.starts_with('[')) return {};
  return host.contains(':') && !host.ends_with(']') ? host.substr(host.rfind(':') + 1) : "the usual one";
}

Result<> check_unused_by_run(const DevDatabase& database) {
  for (const RunningDev& system : list_running_devs()) {
    const backup::DataIdentity other = backup::read_identity(system.data).value_or(backup::DataIdentity());
    if (other.commands.contains("run") && may_use(database, system.data, other.stores)) {
      return fail(Error::failed_precondition(
          "skerry run is using {} for {}, or one that cannot be told from it, so it counts as production; develop with "
          "a database of another name",
          database.text(), system.data.string()));
    }
  }
  return {};
}

// Another overlay or variable than that of `skerry dev` would lead to a database that the user does not mean.
Result<> check_last_used(const std::string& service, const backup::StoreMap& known, const backup::Store& store) {
  const auto last = known.find(backup::kDatabaseRole + service);
  if (last == known.end())
    return fail(Error::failed_precondition("skerry dev has not run {} yet; start it once", service));
  const backup::Store& before = last->second;
  const bool is_same_file = before.is_local() && store.is_local() && (!before.holds_data || before.name == store.name);
  if (is_same_file || backup::is_same_server(before, store)) return {};
  return fail(Error::failed_precondition(
      "{} has last run on {}, but these settings lead to {}; use the same overlays and variables as for skerry dev",
      service, before.text(), store.text()));
}

}  // namespace

std::string DevDatabase::text() const {
  if (!file.empty()) return file.string();
  return fmt::format("the {} {} of {}", engine == sql::Engine::kMysql ? "database" : "schema", schema, server.text());
}

bool may_use(const DevDatabase& database, const std::filesystem::path& data, const backup::StoreMap& stores) {
  const backup::Store& ours = database.server;
  const auto may_be_our_server = [&ours](std::string_view host) {
    const auto may_be_its_port = [port = local_port(host)](std::string_view our_host) {
      return port.empty() || local_port(our_host).empty() || port == local_port(our_host);
    };
    return is_on_this_machine(host) && (ours.hosts.empty() || std::ranges::any_of(ours.hosts, may_be_its_port));
  };
  for (const auto& [role, store] : stores) {
    if (!role.starts_with(backup::kDatabaseRole) || store.engine != ours.engine) continue;
    std::error_code ignored;
    if (store.is_local() && std::filesystem::equivalent(data / store.name, database.file, ignored)) return true;
    if (store.is_local()) continue;
    if (ours.id.contains('/') && ours.id == store.id) return true;
    std::string name = store.name.substr(0, store.name.find('?'));
    if (database.engine == sql::Engine::kMysql && name.empty()) {
      name = selector_in(store.name, "database-prefix");
      name += role.substr(std::string_view(backup::kDatabaseRole).size());
    }
    if (name != (database.engine == sql::Engine::kMysql ? database.schema : ours.name)) continue;
    if (store.hosts.empty() ? may_be_our_server("") : std::ranges::any_of(store.hosts, may_be_our_server)) return true;
  }
  return false;
}

Result<DevDatabase> find_dev_database(const DevSettings& settings, const std::string& service,
                                      const std::string& schema) {
  const std::vector<ServiceEntry>& all = settings.project.services;
  const auto entry = std::ranges::find(all, service, &ServiceEntry::name);
  if (entry == all.end()) {
    return fail(Error::invalid_argument("{} has no service named '{}'; choose one of: {}", settings.project_file,
                                        service, fmt::join(all | std::views::transform(&ServiceEntry::name), ", ")));
  }
  if (has_run_in_production(settings.data)) return fail(used_in_production(settings.data));
  const Result<backup::DataIdentity> identity = backup::read_identity(settings.data);
  if (!identity && identity.error().code() != Code::kNotFound) return fail(identity.error());
  if (!identity || !identity->commands.contains("dev")) {
    return fail(Error::failed_precondition(
        "nothing shows that {} is for development; start skerry dev once, or name its directory with --data",
        settings.data.string()));
  }
  const backup::StoreMap stores = backup::observe_stores(settings, identity->stores);
  const std::string& holder = backup::name_in_roles(*entry);
  const backup::Store& store = stores.at(backup::kDatabaseRole + holder);
  DevDatabase found = locate(settings, *entry, stores, schema);
  Result<> checked = check_last_used(holder, identity->stores, store);
  if (checked) checked = store.is_local() ? check_file(found) : check_server(found, store);
  if (checked && !store.is_local()) found.server.id = identity->stores.at(backup::kDatabaseRole + holder).id;
  if (checked) checked = check_unused_by_run(found);
  if (!checked) return fail(std::move(checked));
  for (const ServiceEntry& other : all) {
    const bool is_version = other.own_name() == entry->own_name();
    if (!is_same_place(found, locate(settings, other, stores, is_version ? schema : ""))) continue;
    found.users.push_back(other.name);
    if (!is_version) found.other_services.push_back(other.name);
  }
  return found;
}

}  // namespace skerry::platform::database
