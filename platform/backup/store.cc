// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "platform/backup/inventory.h"
#include "platform/backup/log_snapshot.h"
#include "platform/backup/saved_releases.h"
#include "platform/backup/store_id.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/host_mode.h"
#include "platform/supervisor/launch_plan.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"
#include "skerry/sql/options.h"

namespace skerry::platform::backup {
namespace {

constexpr std::size_t kMaxUnusedStores = 1000;

// Whether an unencoded password may have been divided.
bool is_ambiguous(const Url& url) {
  return url.user.contains('?') || url.location.substr(0, url.location.find('=', url.location.find('?'))).contains('@');
}

void add_hosts(Store& store, std::string_view list, const std::string& port) {
  while (!list.empty()) {
    std::string host = lower_case(trim(take_until(list, ',')));
    if (!port.empty() && (!host.contains(':') || host.ends_with(']'))) host += ":" + port;
    for (const std::string_view usual : {":5432", ":3306", ":9092", ":2379", ":5672"}) {
      if (host.ends_with(usual)) host.resize(host.size() - usual.size());
    }
    if (host.substr(0, host.find(':')) == "localhost") host.replace(0, host.find(':'), "127.0.0.1");
    store.hosts.insert(std::move(host));
  }
}

// Links are not followed, because a restore replaces them with what they lead to.
Store local_store(const Path& data, const Path& path, const std::string& role, const Store& known) {
  std::error_code ignored;
  const Path root = (data / "").lexically_normal().parent_path();
  const Path whole = (std::filesystem::absolute(path, ignored) / "").lexically_normal().parent_path();
  Store store{.name = lies_within(whole, root) ? whole.lexically_relative(root) : whole};
  const bool was_here = known.holds_data && known.name == store.name;
  store.holds_data = look_for_data(path).value_or(was_here);
  store.id = read_store_id(path).value_or(was_here ? known.id : "");
  // A service may delete all of its files.
  if (role.starts_with(kFolderRole) && !store.holds_data && std::filesystem::is_directory(path, ignored))
    store.holds_data = !store.id.empty() || (was_here && known.id.empty());
  return store;
}

// The file has the name that the program gives its Service, which the project file need not repeat.
Path database_in(const Path& data, const Path& folder, const ServiceEntry& service, const Store& known) {
  Path usual = folder / (service.stored_name() + ".db");
  if (has_data(usual) || !service.command.empty()) return usual;
  if (known.is_local() && known.holds_data) {
    Path same = folder / Path(known.name).filename();
    if (has_data(same) || resolved(same) == resolved(data / known.name)) return same;
  }
  std::vector<std::string> names = sample_of(folder);
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".db"); });
  return names.size() == 1 ? folder / names.front() : usual;
}

// By its path or its id.
bool is_among(const Store& store, const StoreMap& stores) {
  return store.is_local() && std::ranges::any_of(stores, [&store](const auto& one) {
           return !one.second.is_unused &&
                  (one.second.name == store.name || (!store.id.empty() && one.second.id == store.id));
         });
}

// Whether the role is the database of a service that `others` lack. A release has the folder of its service.
bool is_service_missing_in(const std::string& role, const StoreMap& own, const StoreMap& others) {
  if (!role.starts_with(kDatabaseRole) || others.contains(role)) return false;
  const auto folder = own.find(kFolderRole + role.substr(std::string_view(kDatabaseRole).size()));
  return folder == own.end() || !is_among(folder->second, others);
}

struct StoreSurvey {
  const DevSettings& settings;
  StoreMap known;
  StoreMap found = {};

  void add(const std::string& role, const Path& path) {
    found[role] = local_store(settings.data, path, role, known[role]);
  }

  void add_service(const ServiceEntry& service) {
    const auto [base, own_data, database, variables] = storage_of(settings, service);
    const std::string& name = name_in_roles(service);
    const std::string role = kDatabaseRole + name;
    if (const sql::Engine engine = sql::engine_of(database); engine != sql::Engine::kSqlite) {
      found[role] = server_store(engine == sql::Engine::kPostgres ? "PostgreSQL" : "MySQL", database, variables);
    } else if (database.contains("://") || database.contains("password=")) {
      found[role] = {.engine = kSomeServer};
    } else {
      add(role, database.empty() ? database_in(settings.data, base / own_data, service, known[role]) : base / database);
    }
    add("the release history of " + service.name, settings.data / kReleasesFolder / service.name);
    if (!own_data.empty()) add(kFolderRole + name, base / own_data);
    for (std::uint32_t slot = 0; slot < service.slots; ++slot)
      add(slot_role(name, slot), base / own_data / fmt::format("slot-{}", slot));
    // Another number leaves the data of some keys in a slot that no longer owns them.
    if (const std::string slots = "the number of slots of " + name; service.slots > 0 || known.contains(slots))
      found[slots] = {.engine = std::to_string(service.slots)};
  }
};

std::string fate_of(const Store& known, const Store& found) {
  if (!found.holds_data) return "is missing";
  return known.id.empty() || known.id == found.id ? "" : "has been replaced by another";
}

std::optional<StoreChange> change_of(const Path& data, const std::string& role, const Store& known,
                                     const Store& found) {
  if (!known.holds_data || is_same_server(known, found)) return std::nullopt;
  if (known.is_local() && found.is_local()) {
    const std::string fate = fate_of(known, found);
    const bool is_in_place = resolved(data / known.name) == resolved(data / found.name);
    // What has left its old place and is at the new one has been moved.
    if (fate.empty() && (is_in_place || (!has_data(data / known.name) && found.name != known.stale_copy)))
      return std::nullopt;
    if (is_in_place) return StoreChange{role, fmt::format("{} ({}) {}", role, known.name, fate), true};
  }
  return StoreChange{role, fmt::format("{} changes from {} to {}", role, known.text(), found.text())};
}

}  // namespace

const std::string& name_in_roles(const ServiceEntry& service) {
  return service.release_of.empty() ? service.stored_name() : service.name;
}

std::string slot_role(std::string_view service, std::uint32_t slot) {
  return fmt::format("{}slot {} of {}", kFolderRole, slot, service);
}

std::string Store::text() const {
  if (is_local()) return name;
  return fmt::format("{}{}{}{}{}", engine, hosts.empty() ? "" : " at ", fmt::join(hosts, ","), name.empty() ? "" : "/",
                     name);
}

Store server_store(std::string engine, std::string_view address, std::map<std::string, std::string> variables) {
  Store store{.engine = std::move(engine)};
  const bool is_postgres = store.engine == "PostgreSQL";
  std::map<std::string, std::string> keys;
  if (is_postgres) {
    keys = {{"host", variables["PGHOST"]}, {"port", variables["PGPORT"]},       {"dbname", variables["PGDATABASE"]},
            {"user", variables["PGUSER"]}, {"options", variables["PGOPTIONS"]}, {"service", variables["PGSERVICE"]}};
  }
  const auto set = [&keys](std::string_view key, std::string_view value) {
    if (!value.empty()) keys[std::string(key)] = http::percent_decode(value).value_or(std::string(value));
  };
  const std::string redacted = Url(address).redacted();
  const Url url(is_ambiguous(Url(address)) ? redacted : address);
  set("user", url.user);
  std::string rest(url.location);
  for (const std::string_view further : {"/,", "http://", "https://"}) {
    while (rest.contains(further)) rest.replace(rest.find(further), further.size(), further == "/," ? "," : "");
  }
  std::string_view query = rest;
  std::string_view path = take_until(query, '?');
  set("host", take_until(path, '/'));
  set("dbname", path);
  while (!query.empty()) {
    std::string_view value = take_until(query, '&');
    const std::string_view key = take_until(value, '=');
    set(key, value);
  }
  for (const char* key : {"host", "hostaddr", "socket"}) add_hosts(store, keys[key], keys["port"]);
  if (store.hosts.empty() && !keys["port"].empty() && keys["port"] != "5432") store.hosts = {":" + keys["port"]};
  store.name = keys[is_postgres && keys["dbname"].empty() ? "user" : "dbname"];
  if (std::string_view options = keys["options"]; options.contains("search_path=")) {
    options.remove_prefix(options.find('=', options.rfind("search_path=")) + 1);
    set("search_path", trim(options.substr(0, options.find(" -"))));
  }
  std::vector<std::string> selectors;
  for (const char* key : {"database-prefix", "search_path", "service"}) {
    if (!keys[key].empty()) selectors.push_back(fmt::format("{}={}", key, keys[key]));
  }
  if (!selectors.empty()) store.name += fmt::format("?{}", fmt::join(selectors, "&"));
  return store;
}

bool is_same_server(const Store& one, const Store& other) {
  if (one.is_local() || other.is_local()) return false;
  if (one.engine == kSomeServer) return true;
  if (one.engine != other.engine || one.name != other.name) return false;
  // A major upgrade of PostgreSQL changes the id, so only an equal one says something.
  return one.hosts == other.hosts || (!one.id.empty() && one.id == other.id) ||
         std::ranges::any_of(one.hosts, [&other](const std::string& host) { return other.hosts.contains(host); });
}

std::string loss_of(const Path& data, const std::string& role, const Store& known) {
  return fate_of(known, local_store(data, data / known.name, role, known));
}

StoreMap observe_stores(const DevSettings& settings, const StoreMap& known) {
  const PlatformEntry& platform = settings.project.platform;
  StoreSurvey survey{settings, known};
  survey.add("the registry", settings.data / kRegistryFolder);
  survey.add("the broker", settings.data / kBrokerLogFolder);
  if (platform.etcd) survey.found["the registry"] = server_store("etcd", *platform.etcd);
  if (platform.kafka) survey.found["the broker"] = server_store("Kafka", *platform.kafka);
  // It takes no topic, so the files that it makes at its start are no reason to keep it.
  if (has_unshared_broker(settings) && known.contains("the broker") && !known.at("the broker").holds_data)
    survey.found["the broker"].holds_data = false;
  const std::string amqp = platform.amqp.value_or("");
  survey.found["the store of the queues"] = amqp.empty() ? Store{.name = "the broker"} : server_store("RabbitMQ", amqp);
  for (const ServiceEntry& service : settings.project.services) survey.add_service(service);
  return std::move(survey.found);
}

std::vector<StoreChange> compare_stores(const Path& data, const StoreMap& known, const StoreMap& found) {
  std::vector<StoreChange> changes;
  for (const auto& [role, store] : known) {
    if (found.contains(role)) {
      if (auto change = change_of(data, role, store, found.at(role))) changes.push_back(*std::move(change));
      continue;
    }
    if (store.is_unused || !store.is_local() || !has_data(data / store.name) || is_among(store, found)) continue;
    const std::string kind = role.substr(0, role.rfind(' '));
    const auto newcomer = std::ranges::find_if(found, [&](const auto& one) {
      return one.first.starts_with(kind) && !known.contains(one.first) && !one.second.holds_data;
    });
    if (newcomer == found.end()) continue;
    changes.push_back({role, fmt::format("{} ({}) is left behind and {} is new", role, store.name, newcomer->first)});
  }
  return changes;
}

std::vector<std::string> find_renamings(const DevSettings& settings, const StoreMap& known) {
  const std::vector<ServiceEntry>& services = settings.project.services;
  std::vector<std::string> renamings;
  for (const auto& [role, database] : known) {
    if (!role.starts_with(kDatabaseRole) || (database.is_unused && !database.awaits_successor)) continue;
    const std::string left = role.substr(std::string_view(kDatabaseRole).size());
    if (std::ranges::count(services, left, name_in_roles) > 0) continue;
    const auto folder = known.find(kFolderRole + left);
    // A release has the folder of its service, and leaves nothing behind.
    const auto has_its_folder = [&](const ServiceEntry& service) {
      const auto other = known.find(kFolderRole + name_in_roles(service));
      return other != known.end() && other->second.name == folder->second.name;
    };
    if (folder != known.end() && std::ranges::any_of(services, has_its_folder)) continue;
    for (const ServiceEntry& joined : services) {
      if (!joined.release_of.empty() || known.contains(kDatabaseRole + joined.stored_name())) continue;
      // The library derives the schema and the consumer group from the name, and only the broker knows of the group.
      const bool loses_by_name = registers_itself(joined) && (database.holds_data || settings.options.is_production);
      const bool loses_files =
          folder != known.end() && folder->second.holds_data && has_data(settings.data / folder->second.name);
      if (!loses_by_name && !loses_files) continue;
      renamings.push_back(fmt::format(
          "{0} leaves the project and {1} joins it without the data and the consumer groups of {0} (if that is a "
          "renaming, give it `data_name: {0}`)",
          left, joined.name));
    }
  }
  return renamings;
}

void carry_over(const Path& data, const StoreMap& known, StoreMap& found) {
  const std::size_t limit = found.size() + kMaxUnusedStores;
  const bool has_newcomer =
      std::ranges::any_of(found, [&](const auto& one) { return is_service_missing_in(one.first, found, known); });
  for (const auto& [role, before] : known) {
    const bool awaits_successor =
        !has_newcomer && (before.is_unused ? before.awaits_successor : is_service_missing_in(role, known, found));
    if (const auto same = found.find(role); same != found.end()) {
      Store& store = same->second;
      if (store.id.empty() && is_same_server(before, store)) store.id = before.id;
      const bool leaves_copy = before.is_local() && before.name != store.name && has_data(data / before.name);
      if (before.stale_copy != store.name) store.stale_copy = before.stale_copy;
      if (leaves_copy) store.stale_copy = before.name;
    } else if ((before.holds_data || awaits_successor) && found.size() < limit && !is_among(before, found)) {
      Store& kept = found[role] = before;
      kept.is_unused = true;
      kept.awaits_successor = awaits_successor;
    }
  }
}

}  // namespace skerry::platform::backup
