// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/store.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>

#include "platform/backup/log_snapshot.h"
#include "platform/backup/sqlite_snapshot.h"
#include "platform/supervisor/dev_settings.h"
#include "skerry/base/internal/url_parts.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/sql/options.h"

namespace skerry::platform::backup {
namespace {

constexpr std::size_t kMaxStoreIdBytes = 64;

// A password may have an unescaped "/" or "?", and the value of a parameter an "@".
std::string_view after_credentials(std::string_view address) {
  std::size_t query = address.find('?');
  if (const std::size_t at = address.find('@'); at < address.find('=', query)) query = address.find('?', at);
  return address.substr(address.substr(0, query).rfind('@') + 1);
}

void add_hosts(Store& store, std::string_view list) {
  while (!list.empty()) {
    std::string host = lower_case(trim(take_until(list, ',')));
    for (const std::string_view usual : {":5432", ":3306", ":9092", ":2379", ":5672"}) {
      if (host.ends_with(usual)) host.resize(host.size() - usual.size());
    }
    if (host.substr(0, host.find(':')) == "localhost") host.replace(0, host.find(':'), "127.0.0.1");
    store.hosts.insert(std::move(host));
  }
}

// Links are not followed, because a restore replaces them with what they lead to.
Store local_store(const Path& data, const Path& path) {
  std::error_code ignored;
  const Path root = (data / "").lexically_normal().parent_path();
  const Path whole = (std::filesystem::absolute(path, ignored) / "").lexically_normal().parent_path();
  return {.name = lies_within(whole, root) ? whole.lexically_relative(root) : whole, .holds_data = is_present(path)};
}

// The file has the name that the program gives its Service, which the project file need not repeat.
Path database_in(const Path& folder, const ServiceEntry& service, const Store& known) {
  Path usual = folder / (service.own_name() + ".db");
  if (is_present(usual) || !service.command.empty()) return usual;
  if (known.is_local() && known.holds_data) return folder / Path(known.name).filename();
  std::vector<std::string> names = names_in(folder).value_or(std::vector<std::string>());
  std::erase_if(names, [](const std::string& name) { return !name.ends_with(".db"); });
  return names.size() == 1 ? folder / names.front() : usual;
}

Store database_store(const Path& data, const ServiceEntry& service, const ServiceStorage& storage, const Store& known) {
  const std::string& database = storage.database;
  if (const sql::Engine engine = sql::engine_of(database); engine != sql::Engine::kSqlite)
    return server_store(engine == sql::Engine::kPostgres ? "PostgreSQL" : "MySQL", database);
  if (database.contains("://") || database.contains("password=")) return {.engine = kSomeServer};
  const Path file = database.empty() ? database_in(storage.working_directory / storage.data, service, known)
                                     : storage.working_directory / database;
  Store store = local_store(data, file);
  if (store.holds_data) store.id = database_id(file).substr(0, kMaxStoreIdBytes);
  return store;
}

std::optional<StoreChange> change_of(const Path& data, const std::string& role, const Store& known,
                                     const Store& found) {
  if (!known.holds_data || is_same_server(known, found)) return std::nullopt;
  if (known.is_local() && found.is_local()) {
    const bool is_other = !known.id.empty() && !found.id.empty() && known.id != found.id;
    const bool is_in_place = resolved(data / known.name) == resolved(data / found.name);
    // What has left its old place and is at the new one has been moved.
    if (found.holds_data && !is_other && (is_in_place || !is_present(data / known.name))) return std::nullopt;
    if (is_in_place) {
      const char* fate = found.holds_data ? "has been replaced by another" : "is missing";
      return StoreChange{role, fmt::format("{} ({}) {}", role, known.name, fate), true};
    }
  }
  return StoreChange{role, fmt::format("{} changes from {} to {}", role, known.text(), found.text())};
}

}  // namespace

std::string Store::text() const {
  if (is_local()) return name;
  return fmt::format("{}{}{}{}{}", engine, hosts.empty() ? "" : " at ", fmt::join(hosts, ","), name.empty() ? "" : "/",
                     name);
}

Store server_store(std::string engine, std::string_view address) {
  Store store{.engine = std::move(engine)};
  if (const std::optional<UrlParts> url = split_url(address)) address.remove_prefix(url->scheme.size() + 3);
  std::string rest(after_credentials(address));
  for (const std::string_view further : {"/,", "http://", "https://"}) {
    while (rest.contains(further)) rest.replace(rest.find(further), further.size(), further == "/," ? "," : "");
  }
  std::string_view query = rest;
  std::string_view path = take_until(query, '?');
  add_hosts(store, take_until(path, '/'));
  store.name = path;
  std::set<std::string_view> selectors;
  while (!query.empty()) {
    const std::string_view parameter = take_until(query, '&');
    std::string_view value = parameter;
    const std::string_view key = take_until(value, '=');
    if (key == "host" || key == "hostaddr" || key == "socket") add_hosts(store, value);
    if (key == "dbname") store.name = value;
    if (key == "port" || key == "service" || key == "database-prefix" || parameter.contains("search_path"))
      selectors.insert(parameter);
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

bool is_present(const Path& path) {
  std::error_code failed;
  return std::filesystem::is_directory(path, failed) || (std::filesystem::file_size(path, failed) > 0 && !failed);
}

StoreMap observe_stores(const DevSettings& settings, const StoreMap& known) {
  const Path& data = settings.data;
  const PlatformEntry& platform = settings.project.platform;
  StoreMap found;
  found["the registry"] =
      platform.etcd ? server_store("etcd", *platform.etcd) : local_store(data, data / kRegistryFolder);
  Store& broker = found["the broker"];
  broker = platform.kafka ? server_store("Kafka", *platform.kafka) : local_store(data, data / kBrokerLogFolder);
  if (broker.holds_data)
    broker.id = disk::PosixDisk().read(data / "kafka/cluster_id", 0, kMaxStoreIdBytes).value_or("");
  const std::string amqp = platform.amqp.value_or("");
  found["the store of the queues"] = amqp.empty() ? Store{.name = "the broker"} : server_store("RabbitMQ", amqp);
  for (const ServiceEntry& service : settings.project.services) {
    const ServiceStorage storage = storage_of(settings, service);
    const std::string role = kDatabaseRole + service.name;
    found[role] = database_store(data, service, storage, known.contains(role) ? known.at(role) : Store());
    if (!storage.data.empty())
      found["the folder of " + service.name] = local_store(data, storage.working_directory / storage.data);
  }
  return found;
}

std::vector<StoreChange> compare_stores(const Path& data, const StoreMap& known, const StoreMap& found) {
  const auto newcomer = std::ranges::find_if(found, [&known](const auto& one) {
    return one.first.starts_with(kDatabaseRole) && !known.contains(one.first) && !one.second.holds_data;
  });
  std::vector<StoreChange> changes;
  for (const auto& entry : known) {
    const std::string& role = entry.first;
    const Store& store = entry.second;
    if (found.contains(role)) {
      if (auto change = change_of(data, role, store, found.at(role))) changes.push_back(*std::move(change));
      continue;
    }
    const bool is_left =
        role.starts_with(kDatabaseRole) && store.is_local() && is_present(data / store.name) &&
        std::ranges::none_of(found, [&store](const auto& one) { return one.second.name == store.name; });
    if (!is_left || newcomer == found.end()) continue;
    changes.push_back(
        {role, fmt::format("{} ({}) is left behind and {} is new, as when a service is renamed without its folder",
                           role, store.name, newcomer->first)});
  }
  return changes;
}

}  // namespace skerry::platform::backup
